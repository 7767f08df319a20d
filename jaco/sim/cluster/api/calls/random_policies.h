// Random ACL policies whose patterns overlap.

#ifndef JACO_SIM_CLUSTER_API_CALLS_RANDOM_POLICIES_H_
#define JACO_SIM_CLUSTER_API_CALLS_RANDOM_POLICIES_H_

#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/access_model.h"

namespace jaco::sim::api {

PolicySpec DrawPolicy(Prng& prng);

// Returns the rules of `spec` as HCL or JSON.
std::string PolicyText(const PolicySpec& spec, bool as_json);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_RANDOM_POLICIES_H_
