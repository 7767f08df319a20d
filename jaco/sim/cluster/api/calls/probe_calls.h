// Requests that change nothing. They check access control and errors.

#ifndef JACO_SIM_CLUSTER_API_CALLS_PROBE_CALLS_H_
#define JACO_SIM_CLUSTER_API_CALLS_PROBE_CALLS_H_

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"

namespace jaco::sim::api {

// Calls a random route. Routes on which any request has an effect are called
// only if `unprivileged` is set, which means that the request will be refused.
// See DrawClusterRead for `with_sizes`.
CallPlan DrawProbe(const Principal& caller, bool unprivileged, bool with_sizes,
                   Prng& prng);

// Sends an invalid query or body, an unsupported method or an unknown path.
CallPlan DrawBadRequest(Prng& prng);

// Sends a valid write whose expected index is wrong. The error shows whether
// the write got past validation and access control.
CallPlan DrawDoomedWrite(Prng& prng);

// Reads a key that no client writes, through the operators' route.
CallPlan ReadMissingKey();

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_PROBE_CALLS_H_
