// The JSON of the token routes. See net/api/api_json.h for the conventions.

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

absl::StatusOr<server::IssueTokenRequest> DecodeIssueTokenRequest(
    absl::string_view body);
std::string EncodeIssueTokenRequest(const server::IssueTokenRequest& request);
std::string EncodeIssueTokenResponse(
    const server::IssueTokenResponse& response);
std::string EncodeRevokeTokenResponse(
    const server::RevokeTokenResponse& response);
// Includes `next_token`, the start of the next page, unless it is empty.
// `revoked_at` is null for an active token.
std::string EncodeListTokensResponse(const server::ListTokensResponse& response,
                                     absl::string_view next_token = "");
absl::StatusOr<server::IssueTokenResponse> DecodeIssueTokenResponse(
    absl::string_view body);
absl::StatusOr<server::ListTokensResponse> DecodeListTokensResponse(
    absl::string_view body);

}  // namespace jaco::net

#endif  // JACO_AUTH_TOKEN_TOKEN_JSON_H_
