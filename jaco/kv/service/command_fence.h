// Keeps a command out of the log if the cluster state against which a member
// checked it is out of date. See docs/internals/decisions/0023-key-store.md.

#ifndef JACO_KV_SERVICE_COMMAND_FENCE_H_
#define JACO_KV_SERVICE_COMMAND_FENCE_H_

#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/proto/error.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// The value of kv::Command::authorized_at for a client's write that was not
// checked, because auth was disabled on its member. A leader of release 0.2.0
// takes it for a recent index and accepts the write.
inline constexpr uint64_t kAuthWasDisabled = UINT64_MAX;

// Used only on the leader, whose log contains the newest entry. Both methods
// take its applied `state`, and return the error for a rejected command.
class CommandFence {
 public:
  // Checks the serialized kv::Command in `payload`. Rejects
  // - an authorized write if any cluster state command follows its
  //   authorization, whether or not that command affects permissions;
  // - an unchecked write from the entry that enables auth on;
  // - writes and lease expiry from the entry that raises the CORRUPT alarm on.
  //   A migration relies on the revision not changing after that entry.
  //   `is_corrupt` tells whether the applied state has the alarm.
  std::optional<etcd::Error> CheckKeysCommand(const raft::Raft& raft,
                                              const fsm::ClusterState& state,
                                              bool is_corrupt,
                                              absl::string_view payload);
  // Rejects a command that could leave auth enabled without a root user.
  std::optional<etcd::Error> CheckClusterCommand(const raft::Raft& raft,
                                                 const fsm::ClusterState& state,
                                                 absl::string_view command);

 private:
  void Scan(const raft::Raft& raft);
  bool MayHaveAuth(const raft::Raft& raft,
                   const fsm::ClusterState& state) const;

  raft::Term term_;
  raft::LogIndex scanned_;  // The last entry scanned in `term_`.
  // An upper bound on the index of the last cluster state command.
  raft::LogIndex state_changed_;
  // The last scanned entries that have these effects.
  raft::LogIndex auth_enabled_;
  raft::LogIndex root_removed_;
  raft::LogIndex alarm_raised_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_COMMAND_FENCE_H_
