// Copies the randomized server limits from `options` to `raft` and `replica`.

#ifndef JACO_SIM_REPLICA_RANDOM_LIMITS_H_
#define JACO_SIM_REPLICA_RANDOM_LIMITS_H_

#include "jaco/raft/raft.h"
#include "jaco/server/replica/replica_limits.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

inline void SetDrawnLimits(const SwarmOptions& options, raft::Options& raft,
                           server::ReplicaLimits& replica) {
  raft.append_entries_max = options.append_entries;
  raft.append_bytes_max = options.append_bytes;
  raft.inflight_messages_max = options.inflight_messages;
  raft.inflight_bytes_max = options.inflight_bytes;
  raft.uncommitted_entries_max = options.uncommitted_entries;
  raft.reads_max = options.reads_max;
  raft.read_rounds_max = options.read_rounds;
  raft.committed_entries_max = options.committed_entries;
  raft.linger = options.linger;
  raft.asks_at_start = options.asks_at_start;
  raft.relay_fanout = options.relay_fanout;
  replica.write_bytes = options.write_bytes;
  replica.forwards = options.forwards;
  replica.propose_timeout = options.propose_timeout;
}

}  // namespace jaco::sim

#endif  // JACO_SIM_REPLICA_RANDOM_LIMITS_H_
