// The result of a proposal.

#ifndef JACO_SERVER_REPLICA_APPLIED_H_
#define JACO_SERVER_REPLICA_APPLIED_H_

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// A command that was committed and applied.
struct Applied {
  raft::LogIndex index;
  fsm::ApplyResult result;
};
using ProposeDone = absl::AnyInvocable<void(absl::StatusOr<Applied>)>;

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_APPLIED_H_
