// Tokens and policies as Nomad's API has them.

#ifndef JACO_RESOURCES_ACL_ACL_JSON_H_
#define JACO_RESOURCES_ACL_ACL_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/resources/acl/acl.h"

namespace jaco::net {

// The errors of these three are parse_failed and validation_failed.
absl::StatusOr<server::TokenWish> DecodeTokenWish(absl::string_view body);
// The result is empty when the body names none.
absl::StatusOr<std::string> DecodeBootstrapSecret(absl::string_view body);
// `name` is that of the path.
absl::StatusOr<fsm::Policy> DecodePolicy(const std::string& name,
                                         absl::string_view body);

// Only hashes are kept, so `secret` is empty unless the token is new.
std::string EncodeAclToken(const fsm::Token& token, absl::string_view secret);
std::string EncodePolicy(const fsm::Policy& policy, bool with_rules);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_ACL_ACL_JSON_H_
