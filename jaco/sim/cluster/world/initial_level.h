// The feature level of simulated servers before a rolling upgrade.

#ifndef JACO_SIM_CLUSTER_WORLD_INITIAL_LEVEL_H_
#define JACO_SIM_CLUSTER_WORLD_INITIAL_LEVEL_H_

#include <algorithm>
#include <cstdint>

#include "jaco/base/version.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Without the voter policy, a removed server stays in the node table, where it
// can hold the level back permanently.
inline bool MayStayAtOldLevel(const SwarmOptions& options) {
  return options.MembersChange() && !options.voter_policy;
}

// Returns the feature level at which the servers of a world start.
inline uint32_t InitialFeatureLevel(const SwarmOptions& options) {
  if (options.upgrade_from == 0) return kFeatureLevel;
  const auto level = static_cast<uint32_t>(options.upgrade_from);
  const bool uses_features =
      options.keys || options.hosts > 0 || options.variables;
  return uses_features && MayStayAtOldLevel(options) ? std::max(level, 7u)
                                                     : level;
}

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_INITIAL_LEVEL_H_
