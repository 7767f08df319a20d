#include "jaco/ops/overview/access_notes.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/auth/role/role_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/printable.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/job_state.h"

namespace jaco::server {
namespace {

std::string FirstAndCount(const std::vector<std::string>& names) {
  return cmd::Printable(names[0]) +
         (names.size() > 1 ? absl::StrCat(" and ", names.size() - 1, " more")
                           : "");
}

std::vector<jobs::Problem> TeamNotes(const fsm::ClusterState& state) {
  const jobs::JobTables& tables = state.Get<jobs::JobState>().tables();
  std::vector<std::string> open;
  bool grants_pools = false;
  for (const auto& [name, row] : tables.namespaces()) {
    if (!row.has_grants() && name != "default") open.push_back(name);
    grants_pools |= !row.grants().node_pools().empty();
  }
  if (tables.namespaces().empty()) return {};
  std::vector<std::string> agents;
  bool has_teams = false;
  for (const auto& [name, token] : state.Get<fsm::TokenState>().tokens()) {
    if (token.revoked_at_unix_ms() != 0) continue;
    has_teams |=
        token.scope().policies_size() + token.scope().role_ids_size() > 0;
    if (token.agent() && token.node_pool().empty()) agents.push_back(name);
  }
  if (!has_teams) return {};
  std::vector<jobs::Problem> notes;
  const auto note = [&](std::string what, std::string next) {
    notes.push_back({jobs::Problem::Severity::kNote, "team_access",
                     std::move(what), std::move(next)});
  };
  if (!open.empty()) {
    note("jobs in the namespace " + FirstAndCount(open) +
             " may take any free port, domain and node pool, and reach all of "
             "the mesh from a node's own network",
         "`jaco namespace apply " + open[0] + " --restricted=true`");
  }
  if (tables.config().strict_access() != jobs::kSwitchOn &&
      !tables.hosts().empty()) {
    note(
        "every token reads the metrics of all namespaces, and one namespace "
        "can fill the space for uploads",
        "give scrapers the role metrics, and run `jaco operator scheduler "
        "set-config --strict-access=true`");
  }
  if (grants_pools && !agents.empty()) {
    note("the agent token " + FirstAndCount(agents) +
             " can join any node pool, and fetch the keys of all routes",
         "give teams tokens from `jaco token issue --agent --node-pool POOL`");
  }
  return notes;
}

}  // namespace

// The switches of a new cluster stay unset until it has a node.
bool AreRenewalsExempt(const fsm::ClusterState& state) {
  const auto strict =
      state.Get<jobs::JobState>().tables().config().strict_access();
  if (strict != jobs::kSwitchUnset) return strict == jobs::kSwitchOff;
  return !state.cluster() ||
         state.cluster()->first_level() < jobs::kDataSafetyLevel;
}

std::vector<jobs::Problem> AccessNotes(const fsm::ClusterState& state) {
  std::vector<jobs::Problem> notes = TeamNotes(state);
  if (state.Get<fsm::RoleState>().enabled() && AreRenewalsExempt(state)) {
    notes.push_back({jobs::Problem::Severity::kNote, "team_access",
                     "etcd clients can renew any lease without credentials",
                     "`jaco operator scheduler set-config "
                     "--strict-access=true`, once all servers are upgraded"});
  }
  return notes;
}

}  // namespace jaco::server
