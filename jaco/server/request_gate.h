// What the API router needs to know about a server, whatever the route.

#ifndef JACO_SERVER_REQUEST_GATE_H_
#define JACO_SERVER_REQUEST_GATE_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Must be used on the event loop thread.
class RequestGate : public Service {
 public:
  static constexpr absl::string_view kName = "request_gate";

  virtual Lifecycle lifecycle() const = 0;
  // Returns why the server has failed, or OK if it has not.
  virtual absl::Status failure() const = 0;
  // Returns true if the server knows the current leader.
  virtual bool KnowsLeader() const = 0;
  // Returns true if the server is trying to bootstrap or join automatically.
  virtual bool IsLookingForCluster() const = 0;
  // Returns true while the paths of the bootstrap API need no token.
  virtual bool IsOpenForBootstrap() const = 0;

  // Returns `caller` with the permissions that it has now, according to this
  // server's state. Responses that are sent long after their request check this
  // first. Fails with token_invalid or token_revoked.
  virtual absl::StatusOr<Caller> Reauthenticate(const Caller& caller) const = 0;

  // Returns the name of this region, or an empty string if the cluster is none.
  virtual absl::string_view region() const { return ""; }
  // Returns true if another region has, or once had, this name.
  virtual bool KnowsRegion(absl::string_view /*name*/) const { return false; }
  // Returns the authoritative region if that is another one, or else an empty
  // string.
  virtual absl::string_view remote_authority() const { return ""; }
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REQUEST_GATE_H_
