// The kinds of clients of a simulated jaco cluster, and their request rates.

#ifndef JACO_SIM_WORKLOAD_CLUSTER_CLIENT_KINDS_H_
#define JACO_SIM_WORKLOAD_CLUSTER_CLIENT_KINDS_H_

#include <cstdint>
#include <vector>

#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

struct ClusterClientKinds {
  explicit ClusterClientKinds(const SwarmOptions& options);

  std::vector<ClientKind> All() const {
    return {tokens, bearer,  keys,      sessions,    lockers,   watchers,
            jobs,   mishaps, variables, bulk_writes, bulk_reads};
  }

  ClientKind tokens;       // Issue, revoke and list tokens, and take backups.
  ClientKind bearer;       // Authenticates to servers with tokens.
  ClientKind keys;         // Read and write the key-value store.
  ClientKind sessions;     // Keep a key alive with a lease.
  ClientKind lockers;      // Acquire the lock and write while holding it.
  ClientKind watchers;     // Watch keys on one server for a while.
  ClientKind jobs;         // Run, update and stop jobs, and drain nodes.
  ClientKind mishaps;      // Inject faults into nodes, agents and tasks.
  ClientKind variables;    // Write, read and lock variables; rotate their key.
  ClientKind bulk_writes;  // Writes many keys at a time, and compacts.
  ClientKind bulk_reads;   // Lists and watches those keys.
};

// Returns all client operations of the cluster simulation for `seed`.
std::vector<Operation> DrawClusterOperations(uint64_t seed,
                                             const SwarmOptions& options);

}  // namespace jaco::sim

#endif  // JACO_SIM_WORKLOAD_CLUSTER_CLIENT_KINDS_H_
