// Tokens and policies in the JSON format of Nomad's API.

#ifndef JACO_AUTH_ACL_ACL_JSON_H_
#define JACO_AUTH_ACL_ACL_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/acl/acl.h"

namespace jaco::net {

// The decoders fail with parse_failed or validation_failed.
absl::StatusOr<server::TokenRequest> DecodeAclTokenRequest(
    absl::string_view body);
// Returns an empty string if the body contains no secret.
absl::StatusOr<std::string> DecodeBootstrapSecret(absl::string_view body);
// `name` is the policy name from the request path.
absl::StatusOr<fsm::Policy> DecodePolicy(const std::string& name,
                                         absl::string_view body);

absl::StatusOr<fsm::AclRole> DecodeAclRole(absl::string_view body);

// Only hashes are stored, so `secret` is empty unless the token is new. With
// `acl`, roles get their names and deleted ones are omitted.
std::string EncodeAclToken(const fsm::Token& token, absl::string_view secret,
                           const fsm::AclState* acl = nullptr);
std::string EncodeAclRole(const fsm::AclRole& role);
std::string EncodePolicy(const fsm::Policy& policy, bool with_rules);

}  // namespace jaco::net

#endif  // JACO_AUTH_ACL_ACL_JSON_H_
