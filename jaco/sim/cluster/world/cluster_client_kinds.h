// The kinds of clients of a simulated jaco cluster, and their request rates.
// Workloads that are not listed here define their own kind.

#ifndef JACO_SIM_CLUSTER_WORLD_CLUSTER_CLIENT_KINDS_H_
#define JACO_SIM_CLUSTER_WORLD_CLUSTER_CLIENT_KINDS_H_

#include "jaco/sim/cluster/world/profile.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

struct ClusterClientKinds {
  explicit ClusterClientKinds(const SwarmOptions& options);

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
  // Replace the four kinds of key store clients with key_api or key_auth.
  key_api::ClientKinds etcd;
  ClientKind api;  // Call the routes of the HTTP API.
  // Wait in blocking queries, and read streams of events and logs.
  ClientKind api_watchers;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CLUSTER_CLIENT_KINDS_H_
