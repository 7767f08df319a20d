// Tokens and policies as Nomad's clients manage them.

#ifndef JACO_RESOURCES_ACL_ACL_H_
#define JACO_RESOURCES_ACL_ACL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/resources/acl/acl_state.h"
#include "jaco/resources/token/token_state.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"
#include "jaco/server/wait.h"

namespace jaco::server {

struct TokenWish {
  std::string accessor;  // of the token that is to change; empty: a new one
  std::string name;
  // The token is an operator's, and privileged if the caller who makes it is.
  bool management = false;
  std::vector<std::string> policies;
  bool global = false;
  // A new token ends by one of these two, or never.
  Duration ttl;
  absl::Time expires_at = absl::InfiniteFuture();
};

struct SavedToken {
  fsm::Token token;
  std::string secret;  // of a new one: the only time that it is seen
};

// All changes may fail as proposals do, and with config_mismatch while a server
// of the cluster does not know policies. Only privileged callers change
// privileged tokens. Loop thread.
class Acl : public Service {
 public:
  static constexpr absl::string_view kName = "acl";

  // The state of this server. It is read within a reply of Await.
  virtual const fsm::TokenState& tokens() const = 0;
  virtual const fsm::AclState& policies() const = 0;

  enum class Topic { kTokens, kPolicies };
  virtual void Await(Topic topic, const Wait& wait, Reply<uint64_t> reply) = 0;

  // Makes the one management token "Bootstrap Token"; an empty `secret` is
  // drawn. validation_failed while there is one, and for callers from other
  // hosts: a cluster never waits for the first who asks.
  virtual void Bootstrap(const Caller& caller, std::string secret,
                         Reply<SavedToken> reply) = 0;
  // validation_failed, not_found.
  virtual void SaveToken(const Caller& caller, TokenWish wish,
                         Reply<SavedToken> reply) = 0;
  // Revokes it, and answers with the index. validation_failed for none.
  virtual void DeleteToken(const Caller& caller, std::string accessor,
                           Reply<uint64_t> reply) = 0;
  // Answers with the index; acl_state.proto has the errors.
  virtual void ChangePolicy(const Caller& caller,
                            const fsm::PolicyChange& change,
                            Reply<uint64_t> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_ACL_ACL_H_
