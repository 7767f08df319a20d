// Management of tokens and policies through Nomad's ACL API.

#ifndef JACO_AUTH_ACL_ACL_H_
#define JACO_AUTH_ACL_ACL_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"
#include "jaco/server/wait.h"

namespace jaco::server {

// Names an ACL role by its ID, or else by its name.
struct RoleLink {
  std::string id;
  std::string name;
};

struct TokenRequest {
  std::string accessor;  // the token to update; empty to create one
  std::string name;
  // Requests an operator token, which is privileged if its creator is.
  bool management = false;
  std::vector<std::string> policies;
  bool global = false;
  // A new token expires after `ttl` or at `expires_at`, or never if neither is
  // set.
  Duration ttl;
  absl::Time expires_at = absl::InfiniteFuture();
  std::vector<RoleLink> roles = {};
};

struct SavedToken {
  fsm::Token token;
  std::string secret;  // set only for a new token; never shown again
};

// Every change may fail like any proposal, or with config_mismatch while some
// server does not support policies. Only privileged callers may change
// privileged tokens. Must be used on the event loop thread.
class Acl : public Service {
 public:
  static constexpr absl::string_view kName = "acl";

  // These return this server's local state. Call them in the reply callback of
  // `Await`.
  virtual const fsm::TokenState& tokens() const = 0;
  virtual const fsm::AclState& policies() const = 0;

  enum class Topic { kTokens, kPolicies, kRoles };
  virtual void Await(Topic topic, const Wait& wait, Reply<uint64_t> reply) = 0;

  // Creates the management token "Bootstrap Token", generating a secret if
  // `secret` is empty. Fails with validation_failed if that token exists, or if
  // the caller is remote, so that the first client to reach a cluster cannot
  // take it over.
  virtual void Bootstrap(const Caller& caller, std::string secret,
                         Reply<SavedToken> reply) = 0;
  // Creates or updates a token. Fails with validation_failed or not_found.
  virtual void SaveToken(const Caller& caller, TokenRequest request,
                         Reply<SavedToken> reply) = 0;
  // Revokes a token and replies with the log index. Fails with
  // validation_failed if the token does not exist.
  virtual void DeleteToken(const Caller& caller, std::string accessor,
                           Reply<uint64_t> reply) = 0;
  // Updates a role, or creates one if it has no ID. PolicyChange explains
  // `expected_index`.
  virtual void SaveRole(const Caller& caller, fsm::AclRole role,
                        std::optional<uint64_t> expected_index,
                        Reply<fsm::AclRole> reply) = 0;
  // Applies `change` and replies with the log index. acl_state.proto lists the
  // errors.
  virtual void ChangePolicy(const Caller& caller,
                            const fsm::PolicyChange& change,
                            Reply<uint64_t> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_ACL_ACL_H_
