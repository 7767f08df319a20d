// The body of POST /v1/token/IDENTITY/rotate: {"grace", "expires_at"}.

#ifndef JACO_AUTH_TOKEN_TOKEN_JSON_H_
#define JACO_AUTH_TOKEN_TOKEN_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/token/tokens.h"

namespace jaco::net {

// Leaves the identity empty. Fails with parse_failed or validation_failed.
absl::StatusOr<server::RotateTokenRequest> DecodeRotateTokenRequest(
    absl::string_view body);
std::string EncodeRotateTokenRequest(const server::RotateTokenRequest& request);

}  // namespace jaco::net

#endif  // JACO_AUTH_TOKEN_TOKEN_JSON_H_
