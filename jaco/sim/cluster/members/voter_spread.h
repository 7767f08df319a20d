// Judges a set of voters by comparing it with all other sets. It shares no code
// with the voter policy.

#ifndef JACO_JACO_SIM_CLUSTER_MEMBERS_VOTER_SPREAD_H_
#define JACO_JACO_SIM_CLUSTER_MEMBERS_VOTER_SPREAD_H_

#include <string>
#include <vector>

#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/cluster/world/zone_layout.h"

namespace jaco::sim {

struct ZoneMember {
  ZoneSettings settings;
  bool voter = false;
};

// Returns what is wrong with the voters among these healthy members, or an
// empty string.
std::string SpreadDefect(const std::vector<ZoneMember>& members);

// Returns the same for the leader's configuration and the settings with which
// the servers run. Those settings must also be in the leader's node table.
std::string SpreadDefectOf(World& world);

// Returns the settings with which a server runs, or ran last.
ZoneSettings ZoneSettingsOf(World& world, NodeNumber number);

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_MEMBERS_VOTER_SPREAD_H_
