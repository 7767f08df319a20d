// Adds servers to a cluster with join tokens.

#ifndef JACO_CLUSTER_MEMBERSHIP_JOIN_API_H_
#define JACO_CLUSTER_MEMBERSHIP_JOIN_API_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/server/api.h"
#include "jaco/server/join_messages.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Asks this server to join the cluster that `peer` belongs to.
struct JoinRequest {
  std::string peer;  // host:port of any member's API
  std::string join_token;
};
struct JoinResponse {
  std::string cluster_id;
};

// Must be used on the event loop thread.
class JoinApi : public Service {
 public:
  static constexpr absl::string_view kName = "join";

  // Creates a join token. Fails with validation_failed or rate_limited, or with
  // conflict if the cluster has no certificates.
  virtual void IssueToken(const Caller& caller, IssueJoinTokenRequest request,
                          Reply<IssueJoinTokenResponse> reply) = 0;

  // Admits the calling server; any member can do so. The same server may retry
  // with the same token. Fails with join_token_*, node_already_member or
  // validation_failed, or with permission_denied if the caller has no join
  // token.
  virtual void Admit(const Caller& caller, AdmitRequest request,
                     Reply<AdmitResponse> reply) = 0;

  // Joins the cluster of `request.peer`, and responds once that is durable.
  // Data of a cluster that removed this server is set aside. Fails with
  // cluster_already_initialized, peer_unreachable, peer_untrusted (the token
  // was not sent) or an error of Admit. May be retried with the same token
  // after any error.
  virtual void Join(const Caller& caller, JoinRequest request,
                    Reply<JoinResponse> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_JOIN_API_H_
