// Takes snapshots of the local store for other members and for backups, and
// closes them before the store's files are replaced.

#ifndef JACO_KV_SERVICE_SNAPSHOT_SNAPSHOT_EXPORTS_H_
#define JACO_KV_SERVICE_SNAPSHOT_SNAPSHOT_EXPORTS_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/apply/local_store.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/kv_backup_stream.h"
#include "jaco/kv/service/snapshot/kv_snapshot_sender.h"
#include "jaco/kv/service/snapshot/transfer_pacer.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"
#include "jaco/server/replica/forwarder.h"

namespace jaco::server {

// `blocks_requests` is true if a client's read or another member's recovery
// cannot succeed until the store is repaired.
using CorruptionHandler =
    absl::AnyInvocable<void(const absl::Status& damage, bool blocks_requests)>;

class SnapshotExports {
 public:
  // The arguments must outlive this object.
  SnapshotExports(Node* node, LocalStore* store,
                  CorruptionHandler* on_corruption);

  // Responds to another member's request for a chunk.
  void ServeFetch(FetchCall call, ProposeDone done);
  // See ReplicatedKv.
  void Archive(std::string head, Reply<std::shared_ptr<ByteSource>> reply);
  // Runs `task`, possibly at once, when no archive keeps history on the disk
  // that the store has compacted by now.
  void AwaitOldArchives(env::Task task);
  // Returns true while such a task is waiting.
  bool is_awaited() const { return !waiting_.empty(); }
  // Closes all snapshots. Calls `closed` after any read in progress has
  // finished.
  void CloseAll(absl::AnyInvocable<void()> closed);

 private:
  struct OpenArchive {
    std::weak_ptr<KvBackupStream> stream;
    kv::Revision compacted = 0;  // It has no history before this revision.
  };

  bool KeepsHistoryBefore(kv::Revision revision) const;
  void RunWaitingTasks();
  void SendChunk(FetchCall call, ProposeDone done);
  void TakeSnapshot(raft::LogIndex least, bool accepts_files,
                    KvSnapshotSender::Made made);
  void OnUnreadable(const absl::Status& status);

  Node* const node_;
  const env::Environment env_;
  LocalStore* const store_;
  CorruptionHandler& on_corruption_;
  KvSnapshotSender sender_;
  TransferPacer pacer_;
  // Backups that may still be in progress.
  std::vector<OpenArchive> archives_;
  // The tasks of AwaitOldArchives, each with the compacted revision at its
  // call.
  std::vector<std::pair<kv::Revision, env::Task>> waiting_;
  OneShotTimer timer_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_SNAPSHOT_SNAPSHOT_EXPORTS_H_
