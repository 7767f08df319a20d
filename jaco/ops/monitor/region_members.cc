#include "jaco/ops/monitor/region_members.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/net/api/nomad_members.h"

namespace jaco::net {
namespace {

using ViewState = regions::RegionView::State;

std::vector<RegionMember> MembersOfView(const regions::RegionView& view) {
  const bool is_lost = view.state == ViewState::kUnreachable;
  std::vector<RegionMember> members;
  for (const regions::RegionStatus::Server& server : view.status.servers()) {
    members.push_back(
        {.node = {.id = server.id(),
                  .name = server.name(),
                  .address = server.address(),
                  .status = server.status(),
                  .version = server.version(),
                  .down = is_lost || server.down()},
         .region = view.region.name(),
         .leader = !is_lost && server.id() == view.status.leader()});
  }
  if (members.empty()) {
    // The region has not responded since this server started.
    for (const regions::RegionServer& server : view.region.servers()) {
      members.push_back({.node = {.id = server.id(),
                                  .name = server.name(),
                                  .address = server.address(),
                                  .down = true},
                         .region = view.region.name()});
    }
  }
  return members;
}

}  // namespace

std::vector<std::string> LiveRegions(const RegionViews& views) {
  if (views.empty()) return {std::string(kRegion)};
  std::set<std::string> names;
  for (const regions::RegionView& view : views) {
    if (view.state == ViewState::kLocal || view.state == ViewState::kAlive)
      names.insert(view.region.name());
  }
  return {names.begin(), names.end()};
}

std::vector<RegionMember> ForeignMembers(const RegionViews& views) {
  std::vector<RegionMember> all;
  for (const regions::RegionView& view : views) {
    if (view.state == ViewState::kLocal) continue;
    const std::vector<RegionMember> members = MembersOfView(view);
    all.insert(all.end(), members.begin(), members.end());
  }
  return all;
}

// Names of servers and of regions may contain dots, so a name cannot be split.
const regions::RegionView* RegionOfMember(const RegionViews& views,
                                          absl::string_view member) {
  const regions::RegionView* found = nullptr;
  for (const regions::RegionView& view : views) {
    const bool is_local = view.state == ViewState::kLocal;
    const auto is_meant = [&](const RegionMember& one) {
      return member == absl::StrCat(one.node.name, ".", one.region) ||
             (is_local && member == one.node.name);
    };
    if (!std::ranges::any_of(MembersOfView(view), is_meant)) continue;
    if (is_local) return &view;
    found = &view;
  }
  return found;
}

}  // namespace jaco::net
