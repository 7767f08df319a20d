// The rules of a policy, from Nomad's HCL or its JSON.

#ifndef JACO_RESOURCES_ACL_RULES_JSON_H_
#define JACO_RESOURCES_ACL_RULES_JSON_H_

#include "absl/status/status.h"
#include "jaco/resources/acl/acl_state.h"

namespace jaco::net {

// Fills the rules of `policy` from its source. Rights to things that jaco does
// not have are accepted, and grant nothing. parse_failed, with the line.
absl::Status ReadPolicyRules(fsm::Policy* policy);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_ACL_RULES_JSON_H_
