// The token operations that are not part of server::Api.

#ifndef JACO_AUTH_TOKEN_TOKENS_H_
#define JACO_AUTH_TOKEN_TOKENS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

struct RotateTokenRequest {
  std::string identity;
  absl::Duration grace;  // how long the old secret stays valid
  // If unset, the new secret gets the same lifetime as the old one.
  std::optional<absl::Time> expires_at = std::nullopt;
};

// Must be used on the event loop thread.
class Tokens : public Service {
 public:
  static constexpr absl::string_view kName = "token";

  // Gives a token a new secret and keeps its name and permissions. Fails with
  // token_not_found, token_revoked or validation_failed, or with
  // permission_denied if the token is privileged and the caller is not.
  virtual void Rotate(const Caller& caller, RotateTokenRequest request,
                      Reply<IssueTokenResponse> reply) = 0;

  // Returns `caller` with its current permissions according to local state.
  // Used for responses that are sent long after the request. Fails with
  // token_invalid or token_revoked.
  virtual absl::StatusOr<Caller> Reauthorize(const Caller& caller) const = 0;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_TOKEN_TOKENS_H_
