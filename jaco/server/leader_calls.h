// Dispatches the RPCs that members send to the leader or to each other.

#ifndef JACO_SERVER_LEADER_CALLS_H_
#define JACO_SERVER_LEADER_CALLS_H_

#include <map>
#include <string>

#include "absl/functional/any_invocable.h"
#include "jaco/server/replica/applied.h"

namespace jaco::server {

class LeaderCall;

// A table with one handler for each field of LeaderCall (leader_call.proto).
// Must be used on the event loop thread.
class LeaderCalls {
 public:
  // `call` is valid until the handler returns. The handler may run `done`
  // before it returns.
  using Handler =
      absl::AnyInvocable<void(const LeaderCall& call, ProposeDone done)>;

  // Sets the handler for `field`, such as LeaderCall::kHealth.
  // REQUIRES: `field` has no handler yet.
  void Handle(int field, Handler handler);

  // Passes a serialized LeaderCall to its handler. Fails with validation_failed
  // if the call is malformed or has no handler, as when a newer build sent it.
  void Dispatch(const std::string& bytes, ProposeDone done);

 private:
  std::map<int, Handler> handlers_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_LEADER_CALLS_H_
