#include "jaco/ops/overview/region_problems.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/printable.h"

namespace jaco::server {
namespace {

using regions::RegionView;
// Names of servers or regions, by a value that they should agree on.
using NamesByValue = std::map<std::string, std::vector<std::string>>;

Problem RegionWarning(std::string code, const std::string& what,
                      const std::string& next) {
  // Other regions have written parts of these texts.
  return {Problem::Severity::kWarning, std::move(code), cmd::Printable(what),
          cmd::Printable(next), "/ui/regions"};
}

// Returns a text such as "east on a, b; none on c".
std::string Disagreement(const NamesByValue& names, const char* preposition) {
  std::vector<std::string> parts;
  for (const auto& [value, holders] : names) {
    parts.push_back(absl::StrCat(value.empty() ? "none" : value, " ",
                                 preposition, " ",
                                 absl::StrJoin(holders, ", ")));
  }
  return absl::StrJoin(parts, "; ");
}

void AddRegionContact(const RegionView& view, std::vector<Problem>& problems) {
  const std::string& name = view.region.name();
  if (view.state == RegionView::State::kUnreachable) {
    problems.push_back(RegionWarning(
        "region_unreachable",
        absl::StrCat("region ", name, " does not respond: ", view.error),
        absl::StrCat("run `jaco doctor` on one of its servers; if it is "
                     "permanently lost, `jaco region remove ",
                     name, "`")));
  } else if (view.state == RegionView::State::kAlive &&
             view.status.leader() == 0) {
    problems.push_back(RegionWarning(
        "region_no_leader", absl::StrCat("region ", name, " has no leader"),
        "run `jaco doctor` on one of its servers"));
  }
}

void AddRegionNameClashes(const std::vector<RegionView>& views,
                          std::vector<Problem>& problems) {
  NamesByValue keys;
  for (const RegionView& view : views)
    keys[view.region.name()].push_back(view.region.key());
  for (const auto& [name, holders] : keys) {
    if (holders.size() == 1) continue;
    problems.push_back(RegionWarning(
        "region_name_conflict",
        absl::StrCat(holders.size(), " regions are called ", name,
                     ", so no request is forwarded to them; their keys are ",
                     absl::StrJoin(holders, ", ")),
        "keep one, and run `jaco region remove KEY` for the others"));
  }
}

void AddAuthorityDisagreement(const std::vector<RegionView>& views,
                              std::vector<Problem>& problems) {
  NamesByValue names;
  bool any_follows = false;
  for (const RegionView& view : views) {
    const std::string& authority = view.status.authority();
    if (authority.empty()) continue;  // The region has not responded yet.
    names[authority].push_back(view.region.name());
    any_follows |= authority != view.region.name();
  }
  if (names.size() < 2) return;
  Problem problem = RegionWarning(
      "region_authority",
      absl::StrCat("the regions disagree on the authoritative region (",
                   Disagreement(names, "according to"),
                   "), so no token works in all of them"),
      "set the same authoritative_region in all regions");
  // Regions that are all their own authority may be meant to be independent.
  if (!any_follows) problem.severity = Problem::Severity::kNote;
  problems.push_back(std::move(problem));
}

void AddRegionExit(const FederationFacts& facts,
                   std::vector<Problem>& problems) {
  if (facts.exit == FederationFacts::Exit::kNone || facts.views.empty()) return;
  const RegionView& own = facts.views.front();
  const bool restored = facts.exit == FederationFacts::Exit::kRestored;
  Problem problem = RegionWarning(
      restored ? "region_restored" : "region_removed",
      absl::StrCat("region ", own.region.name(),
                   restored ? " was restored from a backup"
                            : " has left its federation or was removed",
                   ", and reaches no other region until it joins again"),
      "run `jaco region token` in another region, and `jaco region join` here");
  // Leaving may be intended, unless the region still follows another one.
  if (!restored && own.status.authority() == own.region.name())
    problem.severity = Problem::Severity::kNote;
  problems.push_back(std::move(problem));
}

void AddRegionSettings(const std::string& federated_name,
                       const std::vector<MemberView>& members,
                       std::vector<Problem>& problems) {
  NamesByValue names, authorities;
  for (const MemberView& member : members) {
    if (!member.vitals) continue;
    const ServerStats& vitals = *member.vitals;
    names[vitals.region].push_back(member.node.hostname);
    authorities[vitals.authority == vitals.region ? "" : vitals.authority]
        .push_back(member.node.hostname);
  }
  if (!federated_name.empty()) names.erase(federated_name);
  if (!federated_name.empty() && !names.empty()) {
    problems.push_back(RegionWarning(
        "region_setting",
        absl::StrCat("this region is federated as ", federated_name,
                     ", but the region setting is ", Disagreement(names, "on")),
        absl::StrCat("set region to ", federated_name,
                     " there; to rename the region, run `jaco region leave` "
                     "and join again")));
  } else if (names.size() > 1) {
    problems.push_back(RegionWarning(
        "region_setting",
        "the servers differ in their region setting: " +
            Disagreement(names, "on"),
        "set the same region on all servers, and restart those that change"));
  }
  if (authorities.size() > 1) {
    problems.push_back(RegionWarning(
        "region_setting",
        "the servers differ in their authoritative_region setting: " +
            Disagreement(authorities, "on"),
        "set the same value on all servers, and restart those that change"));
  }
}

}  // namespace

FederationFacts FederationFactsOf(const regions::FederationState& state,
                                  const regions::RegionMonitor& monitor) {
  FederationFacts facts = {monitor.Views()};
  if (state.self() != nullptr) facts.federated_name = state.self()->name();
  if (state.has_left()) facts.exit = FederationFacts::Exit::kLeft;
  const auto& identity = state.identity();
  const bool had_members = std::ranges::count_if(state.rows(), [](auto& row) {
                             return !row.second.removed();
                           }) > 1;
  if (identity && identity->detached() && had_members)
    facts.exit = FederationFacts::Exit::kRestored;
  return facts;
}

std::vector<Problem> RegionProblems(const FederationFacts& facts,
                                    const std::vector<MemberView>& members) {
  std::vector<Problem> problems;
  AddRegionSettings(facts.federated_name, members, problems);
  AddRegionExit(facts, problems);
  for (const RegionView& view : facts.views) AddRegionContact(view, problems);
  AddRegionNameClashes(facts.views, problems);
  AddAuthorityDisagreement(facts.views, problems);
  return problems;
}

}  // namespace jaco::server
