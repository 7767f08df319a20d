// The key store's position in the Raft log. Each command is first scanned, then
// fed to the applier, and finally reported as applied.

#ifndef JACO_KV_SERVICE_APPLY_LOG_CURSOR_H_
#define JACO_KV_SERVICE_APPLY_LOG_CURSOR_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "jaco/kv/service/apply/pending_writes.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

class LogCursor {
 public:
  // The limits on the commands in one batch. The last command may exceed the
  // byte limit.
  static constexpr size_t kBatchEntriesMax = 1024;
  static constexpr size_t kBatchBytesMax = size_t{4} << 20;

  explicit LogCursor(const Node* node) : node_(node) {}

  // Finds the commands among the entries that the cluster state has applied.
  void Scan();
  // Adds the next commands to `batch`, unless HasGap().
  void Feed(const PendingWrites& writes, ApplyBatch& batch);
  // Continues after `applied`, the position of a store that was just opened.
  void Seek(raft::LogIndex applied);
  void SetApplied(raft::LogIndex applied);
  // Returns to index 0, because the server leaves its cluster.
  void Reset();

  // Returns true if Feed would add a command.
  bool HasWork() const { return fed_ < last_command_ && !HasGap(); }
  // Returns true if the log still has every command of the key store.
  bool HasAllCommands() const;
  // Returns true if the log no longer has the entries that the store needs
  // next.
  bool HasGap() const;
  // Returns the index up to which all commands are applied. This exceeds
  // applied() if only other kinds of entries follow.
  raft::LogIndex Reached() const;

  // Sets the replay target to the index of the last command, once a restarted
  // server has caught up with the log as it was before the restart.
  void UpdateReplayTarget();
  // Returns the replay target, or nullopt if it is not known yet. Serializable
  // reads and watches from the current revision wait until that index is
  // applied.
  std::optional<raft::LogIndex> ReplayTarget() const;
  bool HasReplayed() const;

  raft::LogIndex last_command() const { return last_command_; }
  raft::LogIndex applied() const { return applied_; }
  size_t backlog() const { return backlog_.size(); }
  size_t backlog_bytes() const { return backlog_bytes_; }
  // Returns the total size of all commands that were ever scanned.
  uint64_t scanned_bytes() const { return scanned_bytes_; }

 private:
  const Node* const node_;
  raft::LogIndex scanned_;
  raft::LogIndex last_command_;  // The last command up to `scanned_`.
  // The indexes up to which commands were fed to the applier and applied. Both
  // may exceed `scanned_` after a restart or a snapshot transfer.
  raft::LogIndex fed_;
  raft::LogIndex applied_;
  std::optional<raft::LogIndex> replay_target_;
  // The index and size of each scanned command that is not applied yet.
  std::deque<std::pair<raft::LogIndex, size_t>> backlog_;
  size_t backlog_bytes_ = 0;
  uint64_t scanned_bytes_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_LOG_CURSOR_H_
