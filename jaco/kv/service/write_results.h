#ifndef JACO_KV_SERVICE_WRITE_RESULTS_H_
#define JACO_KV_SERVICE_WRITE_RESULTS_H_

#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// The results of one log entry. Only a group has more than one.
struct WriteResults {
  raft::LogIndex index;
  std::vector<kv::ApplyResult> results;
};
using WriteDone = absl::AnyInvocable<void(absl::StatusOr<WriteResults>)>;

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_WRITE_RESULTS_H_
