#include "jaco/regions/authority/sync_status.h"

#include <algorithm>

#include "jaco/fsm/feature.h"
#include "jaco/regions/authority/authority_state.h"
#include "jaco/regions/authority/change_feed.h"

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

FeedPosition PositionIn(const RegionView& view) {
  return {view.status.copy().index(), view.status.copy().digest()};
}

// Corrects the status of a copy that was complete at its last comparison.
void CheckAgainst(const RegionView& authority, FeedPosition copied,
                  SyncStatus& status) {
  if (authority.state == RegionView::State::kUnknown) {
    status.state = SyncState::kWaiting;
    status.reason = "this server has not heard from the authority yet";
  } else if (authority.state == RegionView::State::kUnreachable) {
    status.state = SyncState::kFailing;
    status.reason = authority.error;
  } else if (copied.IsBehind(PositionIn(authority))) {
    status.state = SyncState::kLagging;
    status.reason = "the authority has changes that are not stored yet";
  } else if (authority.status.leader() == 0) {
    status.state = SyncState::kWaiting;
    status.reason = "the authority has no leader";
  }
}

FollowerStatus FollowerStatusOf(const RegionView& view, FeedPosition latest) {
  const RegionStatus::Copy& copy = view.status.copy();
  const std::string& name = view.region.name();
  const std::string waiting(SyncStateName(SyncState::kWaiting));
  const bool is_behind =
      FeedPosition{copy.copied_index(), copy.copied_digest()}.IsBehind(latest);
  if (view.state == RegionView::State::kUnreachable)
    return {name, "unreachable", view.error,
            is_behind && view.last_contact.has_value()};
  if (view.state == RegionView::State::kUnknown)
    return {name, waiting, "this server has not heard from it yet"};
  const bool says_in_sync = copy.state() == SyncStateName(SyncState::kInSync);
  if (says_in_sync && is_behind)
    return {name, waiting, "it has not confirmed the latest change yet"};
  return {name, copy.state(), copy.reason(),
          !says_in_sync && (is_behind || copy.state() != waiting)};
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
    case SyncState::kLagging:
      return "lagging";
    case SyncState::kPartial:
      return "partial";
    case SyncState::kInSync:
      break;
  }
  return "in_sync";
}

SyncStatus SyncStatusOf(const server::NodeHandle& node,
                        const RegionMonitor& monitor) {
  const auto& own = node.state().Get<AuthorityState>();
  const Following& following = own.following();
  const CopyReport& report = following.report();
  SyncStatus status = {SyncState::kWaiting, std::string(RemoteAuthority(node)),
                       ""};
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
    CheckAgainst(monitor.ViewOf(**member), StoredPosition(following), status);
  }
  return status;
}

std::vector<FollowerStatus> FollowersOf(const RegionMonitor& monitor) {
  const std::vector<RegionView> views = monitor.Views();
  const auto self =
      std::ranges::find(views, RegionView::State::kLocal, &RegionView::state);
  if (self == views.end() || !self->status.copy().authority().empty())
    return {};
  std::vector<FollowerStatus> followers;
  for (const RegionView& view : views) {
    const bool may_follow =
        view.last_contact
            ? view.status.copy().authority() == self->region.name()
            : &view != &*self;
    if (may_follow)
      followers.push_back(FollowerStatusOf(view, PositionIn(*self)));
  }
  return followers;
}

}  // namespace jaco::regions
