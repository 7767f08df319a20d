// This server's replica of the keys, as seen from the event loop. Collects
// commands, reads, watch operations and flush requests into batches, runs one
// batch at a time on KvApplier, and distributes the results.

#ifndef JACO_KV_SERVICE_APPLY_LOCAL_STORE_H_
#define JACO_KV_SERVICE_APPLY_LOCAL_STORE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/env/environment.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/apply/flush_scheduler.h"
#include "jaco/kv/service/apply/log_cursor.h"
#include "jaco/kv/service/apply/pending_writes.h"
#include "jaco/kv/service/apply/read_queue.h"
#include "jaco/kv/service/apply/space_reclaimer.h"
#include "jaco/kv/service/apply/store_lifecycle.h"
#include "jaco/kv/service/apply/watch_streams.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/space_guard.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/raft/raft.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

class LocalStore {
 public:
  struct Hooks {
    // Called after the store has been opened or reopened.
    absl::AnyInvocable<void()> opened;
    // Reports the latest and the compacted revision after a batch.
    absl::AnyInvocable<void(kv::Revision, kv::Revision)> revisions;
    // Reports a granted or removed lease.
    absl::AnyInvocable<void(const kv::GrantedLease&)> lease_changed;
    // Reports LogCursor::Reached after a batch's results were delivered.
    absl::AnyInvocable<void(raft::LogIndex)> applied;
    // Reports corruption that made a read or a write fail.
    absl::AnyInvocable<void(const absl::Status&)> unreadable;
    // Reports that the index could not be loaded, which suggests corruption.
    absl::AnyInvocable<void(const absl::Status&)> suspect;
    // Closes all snapshots of the store, and then runs the callback.
    absl::AnyInvocable<void(absl::AnyInvocable<void()>)> close_snapshots;
  };

  // `node` and `space` must outlive this object.
  LocalStore(Node* node, kv::BackendFactory factory, SpaceGuard* space,
             Hooks hooks);

  LogCursor& cursor() { return cursor_; }
  const LogCursor& cursor() const { return cursor_; }
  PendingWrites& writes() { return writes_; }
  ReadQueue& reads() { return reads_; }
  WatchStreams& watches() { return watches_; }
  const WatchStreams& watches() const { return watches_; }
  FlushScheduler& flushes() { return flushes_; }
  const SpaceReclaimer& reclaimer() const { return reclaimer_; }
  const StoreLifecycle& lifecycle() const { return lifecycle_; }

  // Allows batches. Until the first call, the store creates no files.
  void Use() { lifecycle_.Use(); }
  // Starts a batch if there is work and no batch is running.
  void MaybeScheduleBatch();
  // Makes the next MaybeScheduleBatch run a batch even without other work.
  void MarkDirty() { dirty_ = true; }

  // See ReplicatedKv.
  void SetUnsentBytes(int64_t bytes);

  // Replaces the store with the snapshot in StoreDir::received(), which
  // includes index `applied`, unless the store has caught up in the meantime.
  void InstallSnapshot(raft::LogIndex applied);
  // Returns true from the installation of a snapshot until ConfirmDownload,
  // also after a restart.
  bool is_unconfirmed_download() const { return unconfirmed_; }
  void ConfirmDownload();
  // Marks the store as corrupt, so that the next batch starts rebuilding it
  // from the log or from another server. If neither is possible, leaves the
  // store in place for an operator, stops the server and returns false. See
  // ApplyBatch for `diverged`.
  bool SetAside(const absl::Status& reason, bool diverged);
  // See AsyncStateMachine.
  raft::LogIndex Release(raft::LogIndex wanted);
  void Leave(bool keep, absl::AnyInvocable<void()> closed);

  // Returns true if the store was lost and is now behind the start of the log.
  bool NeedsSnapshot() const {
    return lifecycle_.is_open() && cursor_.HasGap();
  }
  // Completes a response header. Keeps a revision that is already set.
  void FillHeader(etcdserverpb::ResponseHeader* header) const;
  // Returns a number that changes before the files are closed or replaced.
  uint64_t generation() const { return generation_ + lifecycle_.openings(); }
  const kv::StoreDir& dir() const { return dir_; }
  const kv::BackendFactory& factory() const { return factory_; }
  raft::LogIndex durable() const { return durable_; }
  kv::Revision revision() const { return revision_; }
  kv::Revision compacted() const { return compacted_; }
  size_t watchers() const { return watchers_; }
  size_t peak_replaced_bytes() const { return peak_replaced_bytes_; }
  bool following() const { return following_; }
  // Returns when a live import last changed the store, or when this server
  // first saw the import. Requires following().
  Instant last_import_step() const { return last_import_step_; }
  bool has_partial_revision() const { return has_partial_revision_; }
  // Returns true from a lack of disk space until the next successful flush.
  bool cannot_flush() const { return cannot_flush_; }
  // Identifies the history of the keys. Empty before the first write.
  std::string HistoryId() const;

 private:
  ReadQueue::Hooks ReadHooks();
  FlushScheduler::Hooks FlushHooks();
  // Returns true if a full store should be defragmented now, and notes that.
  bool MayDefragmentForSpace();
  void Reclaim(env::Task done);
  bool CanStartBatch() const;
  bool HasWork() const;
  // Returns true if neither the log nor another member can rebuild the store.
  bool IsOnlyCopy() const;
  void StartOpening();
  void StartBatch();
  void RunOnDiskLane(const std::shared_ptr<ApplyBatch>& batch);
  void OnBatchDone(ApplyBatch& batch, const absl::Status& status);
  void OnOpened(const ApplyBatch& batch);
  void LoadIndex();
  void OnApplied(ApplyBatch& batch);
  void OnSize(const ApplyBatch& batch);
  void OnDurable(raft::LogIndex durable);
  void Deliver(ApplyBatch& batch);
  void Close(bool keep, std::shared_ptr<KvApplier> applier,
             absl::AnyInvocable<void()> closed);

  Node* const node_;
  const env::Environment env_;
  const kv::StoreDir dir_;
  const kv::BackendFactory factory_;
  SpaceGuard* const space_;
  Hooks hooks_;
  std::shared_ptr<KvApplier> applier_;

  StoreLifecycle lifecycle_;
  LogCursor cursor_;
  PendingWrites writes_;
  ReadQueue reads_;
  WatchStreams watches_;
  FlushScheduler flushes_;
  SpaceReclaimer reclaimer_;

  uint64_t generation_ = 0;  // Incremented when this server leaves a cluster.
  bool batch_posted_ = false;
  bool batch_running_ = false;
  bool dirty_ = false;         // A batch is needed even without other work.
  bool history_sent_ = false;  // The applier has the history ID.

  // The store's progress, as last reported by the applier.
  raft::LogIndex durable_;
  kv::Revision revision_ = kv::kFirstRevision;
  kv::Revision compacted_ = 0;
  size_t watchers_ = 0;
  size_t peak_replaced_bytes_ = 0;
  bool following_ = false;
  std::string import_state_;
  Instant last_import_step_;
  bool has_partial_revision_ = false;
  bool cannot_flush_ = false;
  bool unconfirmed_ = false;
  bool lacks_disk_ = false;
  bool waits_for_memory_ = false;
  int64_t unsent_bytes_ = 0;
  kv::Revision defragmented_for_ = 0;  // `compacted_` at the last time.
  Instant repeat_defragment_;
};

// Returns the members of the current configuration other than this server.
std::vector<raft::NodeId> OtherMembersOf(const raft::Raft& raft);

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_LOCAL_STORE_H_
