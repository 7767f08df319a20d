// Reads of a server's status, members, Raft configuration and health.

#ifndef JACO_SIM_CLUSTER_API_CALLS_CLUSTER_READS_H_
#define JACO_SIM_CLUSTER_API_CALLS_CLUSTER_READS_H_

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"

namespace jaco::sim::api {

// The overview is left out unless `with_sizes` is set, because it contains the
// size of the key store.
CallPlan DrawClusterRead(bool with_sizes, Prng& prng);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_CLUSTER_READS_H_
