// What the routes must do for writes that are copied to other regions: those of
// policies, roles, global tokens, namespaces and node pools.

#ifndef JACO_JACO_AUTH_SHARED_WRITES_H_
#define JACO_JACO_AUTH_SHARED_WRITES_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/route.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Implemented in jaco/regions/authority. Must be used on the event loop thread.
class SharedWrites : public Service {
 public:
  static constexpr absl::string_view kName = "shared_writes";

  // Returns true if the cluster has joined other regions. Without that, the
  // routes do not call the methods below.
  virtual bool IsFederated() const = 0;

  // Returns the token with this identity or accessor ID, or null.
  virtual const fsm::Token* FindToken(const std::string& name) const = 0;
  // Returns true if `token` was copied from the authoritative region.
  virtual bool IsCopy(const fsm::Token& token) const = 0;

  // Runs `done` when the reachable regions have this server's writes, or after
  // a second. `revoked_hash` is that of a token that was just revoked, or
  // empty.
  virtual void AwaitCopies(std::string revoked_hash,
                           absl::AnyInvocable<void()> done) = 0;

  // Asks the following regions whether they use a namespace or a node pool; one
  // of the two names is empty. Fails with validation_failed if one does, and
  // with peer_unreachable if one does not respond.
  virtual void CheckUnused(std::string name_space, std::string pool,
                           absl::AnyInvocable<void(absl::Status)> done) = 0;
};

}  // namespace jaco::server

namespace jaco::net {

// Returns the service if the cluster has joined other regions, or else null.
server::SharedWrites* SharedWritesOf(const RouteCall& call);

// Delays a successful response until the other regions have the write, so that
// the client can use it there at once.
void DelayUntilCopied(RouteCall& call, std::string revoked_hash = "");

// Returns true after forwarding `call`, if another region is authoritative.
// Otherwise calls DelayUntilCopied.
bool ForwardSharedWrite(RouteCall& call);

enum class TokenWrite { kChange, kRevoke };
// Like ForwardSharedWrite, for a write to the token with this identity or
// accessor ID. Local and unknown tokens are handled here. A copied token is
// revoked here too, which works while the authoritative region is down.
bool ForwardTokenWrite(RouteCall& call, const std::string& name,
                       TokenWrite write);

template <Handler kHandler>
void ServeSharedWrite(RouteCall call) {
  DelayUntilCopied(call);
  kHandler(std::move(call));
}

// Returns a route for operators that the authoritative region serves.
template <Handler kHandler>
constexpr Route SharedWriteRoute(absl::string_view method,
                                 absl::string_view path,
                                 Access access = Access::kOperator) {
  return {method,
          path,
          access,
          ReadFrom::kNothing,
          ServeSharedWrite<kHandler>,
          {.authoritative = true}};
}

}  // namespace jaco::net

#endif  // JACO_JACO_AUTH_SHARED_WRITES_H_
