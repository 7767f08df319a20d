// Operator tokens: `jaco token issue|rotate|revoke|list`.

#ifndef JACO_AUTH_TOKEN_TOKEN_SERVICE_H_
#define JACO_AUTH_TOKEN_TOKEN_SERVICE_H_

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "jaco/auth/token/tokens.h"
#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

class TokenService final : public Tokens {
 public:
  // Returns the agent whose secret has this hash, if there is one.
  using AgentLookup = std::optional<Caller> (*)(const fsm::ClusterState& state,
                                                const std::string& hash);

  struct WorkloadLookup {
    // Returns a name for the bearer if `token` is a workload identity.
    std::optional<std::string> (*verify)(NodeHandle* node,
                                         absl::string_view token);
    // Returns the caller with that name, or fails with token_invalid.
    absl::StatusOr<Caller> (*find)(const fsm::ClusterState& state,
                                   absl::string_view name, absl::Time now);
  };

  // Also accepts the secrets of the agents and workloads that the lookups find.
  TokenService(NodeHandle* node, AgentLookup find_agent,
               WorkloadLookup workloads)
      : node_(node), find_agent_(find_agent), workloads_(workloads) {}

  // See Tokens.
  void Issue(const Caller& caller, IssueTokenRequest request,
             Reply<IssueTokenResponse> reply) override;
  void Revoke(const Caller& caller, RevokeTokenRequest request,
              Reply<RevokeTokenResponse> reply) override;
  void List(const Caller& caller, Reply<ListTokensResponse> reply) override;

  void Rotate(const Caller& caller, RotateTokenRequest request,
              Reply<IssueTokenResponse> reply) override;
  absl::StatusOr<Caller> Reauthorize(const Caller& caller) const override;

  // See Server.
  void Authenticate(absl::string_view token, bool stale, Reply<Caller> reply);
  // Whether it is an operator's and good, as far as this server knows.
  bool Recognizes(absl::string_view token) const;

  // Returns true if the secret with this hash is known to be revoked or
  // rotated, although the state does not say so.
  using IsWithdrawn =
      std::function<bool(const fsm::Token& token, const std::string& hash)>;
  void AlsoRefuse(IsWithdrawn is_withdrawn) {
    is_withdrawn_ = std::move(is_withdrawn);
  }

 private:
  void ProposeWithAclRoles(const Caller& caller, fsm::Command command,
                           std::string secret, Reply<IssueTokenResponse> reply);
  void Propose(const Caller& caller, fsm::Command command, std::string secret,
               Reply<IssueTokenResponse> reply);
  absl::StatusOr<fsm::TokenRotate> RotationOf(
      const Caller& caller, const RotateTokenRequest& request) const;
  ListTokensResponse All() const;
  absl::Status NoToken() const;
  // Returns the value of Caller::token_hash.
  std::string HashOrWorkloadOf(absl::string_view token) const;
  absl::StatusOr<Caller> BearerOf(const std::string& hash,
                                  const fsm::ClusterState& state) const;
  // Like BearerOf, for a caller who has just shown `secret`.
  absl::StatusOr<Caller> BearerOfSecret(const std::string& secret,
                                        const std::string& hash,
                                        const fsm::ClusterState& state) const;
  // Like BearerOf, but does not accept browser sessions.
  absl::StatusOr<Caller> BearerOfToken(const std::string& hash,
                                       const fsm::ClusterState& state) const;

  NodeHandle* const node_;
  const AgentLookup find_agent_;
  const WorkloadLookup workloads_;
  IsWithdrawn is_withdrawn_;
};

}  // namespace jaco::server

#endif  // JACO_AUTH_TOKEN_TOKEN_SERVICE_H_
