#include "jaco/ops/overview/authority_problems.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/printable.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/sync_status.h"

namespace jaco::server {

std::vector<jobs::Problem> AuthorityProblems(
    const NodeHandle& node, const regions::RegionMonitor& monitor) {
  using regions::SyncState;
  const regions::SyncStatus status = regions::SyncStatusOf(node, monitor);
  const auto& own = node.state().Get<regions::AuthorityState>();
  const regions::CopyReport& report = own.following().report();
  std::vector<jobs::Problem> problems;
  const auto warn = [&](const char* code, std::string what, const char* next) {
    problems.push_back(
        {jobs::Problem::Severity::kWarning, code, std::move(what), next});
  };
  if (status.state == SyncState::kWaiting ||
      status.state == SyncState::kFailing ||
      status.state == SyncState::kLagging) {
    warn("region_copy_stale",
         absl::StrCat("policies, global tokens and namespaces are not being "
                      "copied from region ",
                      status.authority, ": ", cmd::Printable(status.reason)),
         "see `jaco region sync` and `jaco region list`");
  } else if (status.state == SyncState::kHeld) {
    warn("region_copy_held",
         absl::StrCat("changes from the authoritative region are held (",
                      report.held_count(), "): ", status.reason),
         "review them with `jaco region sync`");
  } else if (status.state == SyncState::kPartial) {
    warn("region_copy_partial",
         absl::StrCat("changes from region ", status.authority,
                      " cannot be made here (", report.skipped_count(), ")"),
         "`jaco region sync` says why");
  }
  for (const regions::FollowerStatus& one : regions::FollowersOf(monitor)) {
    if (!one.is_problem) continue;
    warn("region_follower_stale",
         cmd::Printable(absl::StrCat(
             "region ", one.region,
             " may still accept revoked tokens and removed permissions (",
             one.state, one.reason.empty() ? "" : ": ", one.reason, ")")),
         "run `jaco region sync` and `jaco doctor` in that region");
  }
  if (const size_t suspended = own.CountSuspended(); suspended > 0) {
    warn("tokens_suspended",
         absl::StrCat("global tokens from a backup or a former authority "
                      "are suspended (",
                      suspended, ")"),
         "`jaco region sync` says how to keep them");
  }
  return problems;
}

std::optional<jobs::Problem> AuthoritySettingProblem(const NodeHandle& node) {
  const std::string& followed =
      node.state().Get<regions::AuthorityState>().following().authority();
  const std::string& setting = node.options().region.authority;
  if (followed == setting ||
      (followed.empty() && regions::WantedAuthority(node).empty()))
    return std::nullopt;
  return jobs::Problem{
      jobs::Problem::Severity::kWarning, "authority_setting",
      absl::StrCat("this region follows ",
                   followed.empty() ? "no other" : followed, ", but ",
                   node.options().node_name, " has ",
                   setting.empty() ? "no authoritative_region"
                                   : "authoritative_region = " + setting),
      "set authoritative_region alike on all servers; to stop following, set "
      "it to this region's own name"};
}

}  // namespace jaco::server
