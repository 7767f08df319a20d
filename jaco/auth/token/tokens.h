// Issues, rotates, revokes and lists operator tokens.

#ifndef JACO_AUTH_TOKEN_TOKENS_H_
#define JACO_AUTH_TOKEN_TOKENS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

struct IssueTokenRequest {
  std::string identity;
  bool allow_privileged = false;
  bool read_only = false;
  absl::Time expires_at = absl::InfiniteFuture();  // by default, never
  // The modify_index of the identity's revoked or expired token, which the new
  // token replaces. 0 if there is no token to replace.
  uint64_t replaces = 0;
  bool agent = false;  // the token only allows agents to join
  // A token with roles or policies may do only what they allow. The roles are
  // defined in permissions.cc.
  std::vector<std::string> roles = {};
  std::vector<std::string> policies = {};
  std::string node_pool = {};  // the only one that an agent token admits to
  bool global = false;         // the token is copied to the regions that follow
};
struct IssueTokenResponse {
  std::string identity;
  std::string token;  // the secret, 64 hex characters; never shown again
  absl::Time issued_at;
  uint64_t index = 0;
};

struct RevokeTokenRequest {
  std::string identity;
};
struct RevokeTokenResponse {
  uint64_t index = 0;
};

struct TokenInfo {
  std::string identity;
  absl::Time issued_at;
  // InfiniteFuture() if the token is not revoked.
  absl::Time revoked_at = absl::InfiniteFuture();
  bool allow_privileged = false;
  uint64_t create_index = 0;
  uint64_t modify_index = 0;
  // InfiniteFuture() if the token never expires.
  absl::Time expires_at = absl::InfiniteFuture();
  bool read_only = false;
  bool agent = false;
  std::vector<std::string> roles = {};
  std::vector<std::string> policies = {};
  std::string node_pool = {};
  bool global = false;     // only set in a region
  bool suspended = false;  // see fsm::GlobalTokenRules
};
struct ListTokensResponse {
  std::vector<TokenInfo> tokens;  // sorted by identity
  uint64_t index = 0;             // log index of the state that was read
};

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

  // Creates a token. Fails with token_exists or validation_failed.
  virtual void Issue(const Caller& caller, IssueTokenRequest request,
                     Reply<IssueTokenResponse> reply) = 0;

  // Revokes a token, which may already be revoked. Fails with token_not_found
  // or validation_failed.
  virtual void Revoke(const Caller& caller, RevokeTokenRequest request,
                      Reply<RevokeTokenResponse> reply) = 0;

  // Lists all tokens with a linearizable read.
  virtual void List(const Caller& caller, Reply<ListTokensResponse> reply) = 0;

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
