// Servers that do not come back: what is left of a cluster has to do without
// them, for as long as it has a quorum.

#ifndef JACO_SIM_CLUSTER_MEMBERS_LOSS_H_
#define JACO_SIM_CLUSTER_MEMBERS_LOSS_H_

#include <set>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

struct Loss {
  std::set<NodeNumber> servers;
  // They still reach some of the others, and may even lead.
  bool partly = false;
};

// Whether every server has read its disk and says what it is: a member, or one
// that waits to be told to join.
bool AllStarted(World& world);

// Whether every configuration that may be in force has a quorum without `lost`
// and without the servers that are in repair. All servers have started.
bool CanSpare(World& world, std::set<NodeNumber> lost);

// Whether `voters` have.
bool HasQuorumWithout(const World& world, const std::set<NodeNumber>& lost,
                      const std::vector<raft::NodeId>& voters);

// Returns false if corrupting the log or the keys of `victim` could destroy the
// last copy of a key. With `integrity`, bits flip in the keys of one minority
// while the logs of another are corrupted, and a corrupt log loses the writes
// that were not flushed. A server outside both groups must then be running, and
// have every entry that was compacted out of a log.
bool CanSpareKeys(World& world, NodeNumber victim);

// Takes away, until the world is healed, servers without which every
// configuration that may be in force has a quorum: they are down, or do not
// hear, or are not heard, or reach one of the others only. All other servers
// are up and reach each other. Often takes none.
Loss Lose(World& world, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_MEMBERS_LOSS_H_
