// The body of POST /v1/token/IDENTITY/rotate: {"grace", "expires_at"}.

#ifndef JACO_RESOURCES_TOKEN_TOKEN_JSON_H_
#define JACO_RESOURCES_TOKEN_TOKEN_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/resources/token/tokens.h"

namespace jaco::net {

// The identity is left empty. parse_failed, validation_failed.
absl::StatusOr<server::RotateTokenRequest> DecodeRotateTokenRequest(
    absl::string_view body);
std::string EncodeRotateTokenRequest(const server::RotateTokenRequest& request);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_TOKEN_TOKEN_JSON_H_
