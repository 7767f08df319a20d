#include "jaco/sim/cluster/members/voter_spread.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/fsm/feature.h"
#include "jaco/raft/raft.h"

namespace jaco::sim {
namespace {

constexpr int kSpreadVotersMax = 7;

// Returns the most members of `set`, a bit mask, that one failure takes away.
int LargestZoneIn(const std::vector<ZoneMember>& members, uint32_t set) {
  std::map<std::string, int> sizes;
  int largest = 1;
  for (size_t i = 0; i < members.size(); ++i) {
    const std::string& zone = members[i].settings.zone;
    if ((set >> i & 1) == 0 || zone.empty()) continue;
    largest = std::max(largest, ++sizes[zone]);
  }
  return largest;
}

// A higher grade is better: surviving any zone, more voters, smaller zones.
std::tuple<bool, int, int> SpreadGrade(const std::vector<ZoneMember>& members,
                                       uint32_t set) {
  const int size = std::popcount(set);
  const int largest = LargestZoneIn(members, set);
  return {2 * largest < size, size, -largest};
}

std::string DescribeSpread(const std::vector<ZoneMember>& members,
                           uint32_t set) {
  std::string text;
  for (size_t i = 0; i < members.size(); ++i) {
    const std::string& zone = members[i].settings.zone;
    if ((set >> i & 1) != 0) absl::StrAppend(&text, zone.empty() ? "-" : zone);
  }
  return text;
}

}  // namespace

std::string SpreadDefect(const std::vector<ZoneMember>& members) {
  uint32_t voters = 0;
  uint32_t allowed = 0;
  for (size_t i = 0; i < members.size(); ++i) {
    if (members[i].voter) voters |= 1U << i;
    if (!members[i].settings.non_voter) allowed |= 1U << i;
  }
  if (allowed == 0) {
    return std::popcount(voters) == 1 ? "" : "several explicit nonvoters vote";
  }
  if ((voters & ~allowed) != 0) return "an explicit nonvoter votes";
  const auto is_valid = [](uint32_t set) {
    return std::popcount(set) % 2 == 1 &&
           std::popcount(set) <= kSpreadVotersMax;
  };
  if (!is_valid(voters)) return "the number of voters is even or too high";
  const auto grade = SpreadGrade(members, voters);
  for (uint32_t set = allowed; set != 0; set = (set - 1) & allowed) {
    if (is_valid(set) && SpreadGrade(members, set) > grade) {
      return absl::StrCat("the voters are in the zones ",
                          DescribeSpread(members, voters), ", but could be in ",
                          DescribeSpread(members, set));
    }
  }
  return "";
}

std::string SpreadDefectOf(World& world) {
  const NodeNumber leader = world.Leader();
  if (leader == kWorld) return "there is no leader";
  const server::Server& server = *world.node(leader).server();
  const raft::Raft& raft = *server.raft();
  const raft::Configuration& configuration = raft.configuration();
  if (configuration.IsJoint() || raft.configuration_index() > raft.commit()) {
    return "the voters are changing";
  }
  if (!server.state().Has(fsm::Feature::kZones)) {
    return "the cluster's feature level has no zones";
  }
  std::vector<ZoneMember> members;
  for (const raft::NodeId id : configuration.Members()) {
    const ZoneSettings settings = ZoneSettingsOf(world, world.NumberOf(id));
    const auto row = server.state().nodes().find(id.value());
    if (row == server.state().nodes().end() ||
        row->second.zone() != settings.zone ||
        row->second.non_voter() != settings.non_voter) {
      return absl::StrCat("node ", id.value(),
                          " has not announced its settings");
    }
    members.push_back({settings, configuration.IsVoter(id)});
  }
  return SpreadDefect(members);
}

ZoneSettings ZoneSettingsOf(World& world, NodeNumber number) {
  return ZoneSettingsOf(world.seed(), world.options(), number,
                        world.node(number).starts());
}

}  // namespace jaco::sim
