// Clients of a simulated jaco cluster: their trades, and how busy they are.

#ifndef JACO_SIM_CLUSTER_TRADES_H_
#define JACO_SIM_CLUSTER_TRADES_H_

#include <cstdint>
#include <vector>

#include "jaco/sim/operations.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

struct ClusterTrades {
  explicit ClusterTrades(const SwarmOptions& options);

  std::vector<Trade> All() const {
    return {tokens,   bearer, keys,    sessions, lockers,
            watchers, jobs,   mishaps, variables};
  }

  Trade tokens;     // issue them, revoke them, list them, take backups
  Trade bearer;     // shows tokens to servers
  Trade keys;       // read and write the key store
  Trade sessions;   // hold a key by a lease
  Trade lockers;    // take the lock, and write while they have it
  Trade watchers;   // watch at one server for a while
  Trade jobs;       // run, change and stop jobs, and drain hosts
  Trade mishaps;    // befall hosts, agents and tasks
  Trade variables;  // write, read and lock them, and rotate their key
};

// All that the clients of such a world do.
std::vector<Operation> DrawClusterOperations(uint64_t seed,
                                             const SwarmOptions& options);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_TRADES_H_
