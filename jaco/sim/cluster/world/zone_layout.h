// The zone settings of the servers in a world.

#ifndef JACO_JACO_SIM_CLUSTER_WORLD_ZONE_LAYOUT_H_
#define JACO_JACO_SIM_CLUSTER_WORLD_ZONE_LAYOUT_H_

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

inline bool HasZones(const SwarmOptions& options) {
  return options.zones > 0 && options.voter_policy && !options.walk;
}

struct ZoneSettings {
  std::string zone;
  bool non_voter = false;
};

// Returns the settings with which a server runs after its `start`-th start.
// Most starts have the same ones.
inline ZoneSettings ZoneSettingsOf(uint64_t seed, const SwarmOptions& options,
                                   NodeNumber number, uint64_t start) {
  if (!HasZones(options)) return {};
  // Stream::kOptions has the node's number as its first key.
  const uint64_t key = uint64_t{kNodesMax} + number;
  Prng prng = MakeStream(seed, Stream::kOptions, key, start + 1);
  if (!prng.Chance(1, 6)) prng = MakeStream(seed, Stream::kOptions, key);
  const auto zone =
      static_cast<char>('a' + prng.Below(static_cast<uint64_t>(options.zones)));
  return {.zone = prng.Chance(1, 12) ? "" : std::string(1, zone),
          .non_voter = prng.Chance(1, 6)};
}

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_WORLD_ZONE_LAYOUT_H_
