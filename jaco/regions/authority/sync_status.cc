#include "jaco/regions/authority/sync_status.h"

#include "jaco/fsm/feature.h"
#include "jaco/regions/authority/authority_state.h"

namespace jaco::regions {
namespace {

const std::string& OwnRegionName(const server::NodeHandle& node) {
  const Region* const self = node.state().Get<FederationState>().self();
  return self != nullptr ? self->name() : node.options().region.name;
}

// Returns the region that the state follows, while that still binds servers.
absl::string_view FollowedAuthority(const server::NodeHandle& node) {
  const fsm::ClusterState& state = node.state();
  if (OwnRegionName(node).empty() || state.Get<FederationState>().has_left())
    return "";
  return state.Get<AuthorityState>().following().authority();
}

}  // namespace

absl::string_view WantedAuthority(const server::NodeHandle& node) {
  const std::string& setting = node.options().region.authority;
  if (setting.empty()) return FollowedAuthority(node);
  if (setting == OwnRegionName(node)) return "";
  return setting;
}

absl::string_view RemoteAuthority(const server::NodeHandle& node) {
  const absl::string_view wanted = WantedAuthority(node);
  return wanted.empty() ? FollowedAuthority(node) : wanted;
}

absl::string_view SyncStateName(SyncState state) {
  switch (state) {
    case SyncState::kAuthoritative:
      return "authoritative";
    case SyncState::kWaiting:
      return "waiting";
    case SyncState::kFailing:
      return "failing";
    case SyncState::kHeld:
      return "held";
    case SyncState::kPartial:
      return "partial";
    case SyncState::kInSync:
      break;
  }
  return "in_sync";
}

SyncStatus SyncStatusOf(const server::NodeHandle& node) {
  const auto& own = node.state().Get<AuthorityState>();
  const Following& following = own.following();
  const CopyReport& report = following.report();
  SyncStatus status = {SyncState::kWaiting, std::string(RemoteAuthority(node)),
                       "", own.CountSuspended()};
  if (status.authority.empty()) {
    status.state = SyncState::kAuthoritative;
  } else if (!node.state().Has(fsm::Feature::kRegions)) {
    status.reason = "some servers of this region must be upgraded first";
  } else if (status.authority != following.authority()) {
    status.reason = "the leader does not have this authoritative_region yet";
  } else if (const auto member =
                 node.state().Get<FederationState>().MemberNamed(
                     status.authority);
             !member.ok() || !report.error().empty()) {
    status.state = SyncState::kFailing;
    status.reason =
        member.ok() ? report.error() : std::string(member.status().message());
  } else if (!following.has_report()) {
    status.reason = "the regions have not been compared yet";
  } else if (!report.plan().empty()) {
    status.state = SyncState::kHeld;
    status.reason = report.reason();
  } else {
    status.state =
        report.skipped_count() > 0 ? SyncState::kPartial : SyncState::kInSync;
  }
  return status;
}

}  // namespace jaco::regions
