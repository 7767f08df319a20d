// Proposes the commands of this folder's services.

#ifndef JACO_JACO_REGIONS_PROPOSE_H_
#define JACO_JACO_REGIONS_PROPOSE_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/server/api.h"
#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Proposes `command`, waiting for an election if necessary. A read follows, so
// that `done` sees the change in this server's state. `node` and `retry` must
// outlive the call.
void ProposeAndRead(server::NodeHandle* node, server::NoLeaderRetry* retry,
                    const server::Caller& caller, const fsm::Command& command,
                    absl::AnyInvocable<void(absl::Status)> done);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_PROPOSE_H_
