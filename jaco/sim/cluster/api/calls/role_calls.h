// Creates, updates, deletes and lists ACL roles.

#ifndef JACO_SIM_CLUSTER_API_CALLS_ROLE_CALLS_H_
#define JACO_SIM_CLUSTER_API_CALLS_ROLE_CALLS_H_

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"

namespace jaco::sim::api {

CallPlan DrawRoleCall(const StateAt& now, Prng& prng);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_ROLE_CALLS_H_
