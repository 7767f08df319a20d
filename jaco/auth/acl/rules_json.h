// Parses policy rules in Nomad's HCL or JSON syntax.

#ifndef JACO_AUTH_ACL_RULES_JSON_H_
#define JACO_AUTH_ACL_RULES_JSON_H_

#include "absl/status/status.h"
#include "jaco/auth/acl/acl_state.h"

namespace jaco::net {

// Fills the rules of `policy` from its source. Permissions for features that
// jaco lacks are accepted and grant nothing. Returns parse_failed with a line
// number for invalid rules.
absl::Status ReadPolicyRules(fsm::Policy* policy);

}  // namespace jaco::net

#endif  // JACO_AUTH_ACL_RULES_JSON_H_
