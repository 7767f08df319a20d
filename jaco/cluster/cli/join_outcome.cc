#include "jaco/cluster/cli/join_outcome.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/http/cluster_json.h"

namespace jaco::cmd {
namespace {

// Returns true if the leader has reached this server and the status does not
// show it as unready.
bool IsIn(const server::StatusResponse& status) {
  if (!status.joining.empty()) return false;
  if (status.nodes.empty()) return true;
  return std::any_of(status.nodes.begin(), status.nodes.end(),
                     [&status](const server::NodeStatus& node) {
                       return node.hostname == status.node_name &&
                              absl::EqualsIgnoreCase(node.status, "ready");
                     });
}

}  // namespace

std::string AwaitMembership(CliSession& session) {
  const absl::Time give_up = absl::Now() + session.world().retry_for;
  while (true) {
    const auto outcome = session.Call({"GET", "/v1/cluster/status", ""});
    const auto status = net::DecodeStatusResponse(outcome.body);
    // The join itself succeeded, so report success if there is no further
    // information.
    if (outcome.error || !status.ok() || !status->initialized ||
        IsIn(*status)) {
      return "Joined cluster.\n";
    }
    if (absl::Now() + session.world().retry_every >= give_up) {
      return absl::StrCat(
          "Admitted to the cluster, but not ready yet: ",
          status->joining.empty() ? "it is catching up" : status->joining,
          "\n`jaco cluster status` shows the progress.\n");
    }
    absl::SleepFor(session.world().retry_every);
  }
}

}  // namespace jaco::cmd
