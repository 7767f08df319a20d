// The calls about tokens that server::Api has no line for.

#ifndef JACO_RESOURCES_TOKEN_TOKENS_H_
#define JACO_RESOURCES_TOKEN_TOKENS_H_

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
  absl::Duration grace;  // for which the former secret stays good
  // Without it the new secret lives as long as the former one was to.
  std::optional<absl::Time> expires_at = std::nullopt;
};

// Loop thread.
class Tokens : public Service {
 public:
  static constexpr absl::string_view kName = "token";

  // Gives a token another secret, and keeps its name and rights.
  // token_not_found, token_revoked, validation_failed; permission_denied for a
  // privileged token, unless the caller is privileged.
  virtual void Rotate(const Caller& caller, RotateTokenRequest request,
                      Reply<IssueTokenResponse> reply) = 0;

  // The caller with the rights that it has by now, as far as this server knows:
  // for answers that come long after their request. token_invalid,
  // token_revoked.
  virtual absl::StatusOr<Caller> JudgeAgain(const Caller& caller) const = 0;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_TOKEN_TOKENS_H_
