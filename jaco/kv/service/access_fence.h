// Keeps a command out of the log if its caller's permissions may have been
// revoked since the command was authorized.

#ifndef JACO_KV_SERVICE_ACCESS_FENCE_H_
#define JACO_KV_SERVICE_ACCESS_FENCE_H_

#include "absl/strings/string_view.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Used only on the leader, whose log contains the newest entry.
class AccessFence {
 public:
  // Returns true if the log of `raft` has no cluster state command after the
  // index at which the command in `payload` was authorized. Any cluster state
  // command counts, whether or not it affects permissions: such commands are
  // rare, and a rejected command is simply authorized again.
  bool Passes(const raft::Raft& raft, absl::string_view payload);

 private:
  void Look(const raft::Raft& raft);

  raft::Term term_;
  raft::LogIndex seen_;  // The last log index scanned in `term_`.
  // An upper bound on the index of the last cluster state command among the
  // entries up to `seen_`.
  raft::LogIndex changed_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_ACCESS_FENCE_H_
