// Reads of tokens, policies and the audit log.

#ifndef JACO_SIM_CLUSTER_API_CALLS_ACL_READS_H_
#define JACO_SIM_CLUSTER_API_CALLS_ACL_READS_H_

#include <boost/json.hpp>
#include <string>

#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

json::object AclTokenPattern(const fsm::Token& token);
json::object PolicyPattern(const fsm::Policy& policy, bool with_rules);
json::object AuditPattern(const fsm::AuditEvent& event);

// Returns one of the few policy names that clients use.
std::string DrawPolicyName(Prng& prng);

CallPlan DrawAclRead(const StateAt& now, Prng& prng);
CallPlan DrawAuditRead(const StateAt& now, Prng& prng);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_ACL_READS_H_
