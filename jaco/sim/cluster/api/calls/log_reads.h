// Reads of the logs of tasks and servers, as pages and as streams.

#ifndef JACO_SIM_CLUSTER_API_CALLS_LOG_READS_H_
#define JACO_SIM_CLUSTER_API_CALLS_LOG_READS_H_

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

CallPlan DrawTaskLog(const StateAt& now, Prng& prng);
CallPlan DrawServerLog(Prng& prng);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_LOG_READS_H_
