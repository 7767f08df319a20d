// The key store of a server: a state machine that runs on its own disk lane and
// is fed from the Raft log. This class connects the parts that README.md lists,
// and docs/internals/decisions/0023-key-store.md explains the design.

#ifndef JACO_KV_SERVICE_REPLICATED_KV_H_
#define JACO_KV_SERVICE_REPLICATED_KV_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/service/apply/flush_scheduler.h"
#include "jaco/kv/service/apply/local_store.h"
#include "jaco/kv/service/apply/read_queue.h"
#include "jaco/kv/service/auto_compaction.h"
#include "jaco/kv/service/command_fence.h"
#include "jaco/kv/service/key_leases.h"
#include "jaco/kv/service/kv_backup_stream.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/kv/service/lease_endpoint.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/proposal_tracker.h"
#include "jaco/kv/service/recovery_fence.h"
#include "jaco/kv/service/retention.h"
#include "jaco/kv/service/snapshot/snapshot_exports.h"
#include "jaco/kv/service/snapshot/store_recovery.h"
#include "jaco/kv/service/space_guard.h"
#include "jaco/kv/service/write_grouper.h"
#include "jaco/kv/watch/watch_hub.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"
#include "jaco/server/replica/async_state_machine.h"
#include "jaco/server/replica/forwarder.h"
#include "jaco/storage/snapshot_store.h"

namespace jaco::server {

// If a cluster never uses keys, this creates no files and runs no disk jobs.
class ReplicatedKv final : public KvService, public AsyncStateMachine {
 public:
  // A server rejects the writes of its clients while this many are in progress.
  static constexpr size_t kPendingWritesMax = 16'384;
  // The leader rejects new commands while callers are waiting for this many log
  // entries to be applied.
  static constexpr size_t kAwaitedMax = 8192;

  static constexpr Duration kSnapshotWaitTimeout = ReadQueue::kDurableTimeout;
  static constexpr Duration kFlushAfter = FlushScheduler::kFlushAfter;
  static constexpr Duration kFlushEvery = FlushScheduler::kFlushEvery;

  // `node` must outlive this object.
  ReplicatedKv(Node* node, const kv::RocksDbStoreOptions& disk);
  ~ReplicatedKv() override;

  void Write(kv::Command command, Done<kv::Response> done) override;
  void ReadRange(etcdserverpb::RangeRequest request, RangeOptions options,
                 Done<etcdserverpb::RangeResponse> done) override;
  void Read(etcdserverpb::TxnRequest request,
            Done<etcdserverpb::TxnResponse> done) override;
  void Hash(kv::Revision revision,
            Done<etcdserverpb::HashKVResponse> done) override;
  void Probe(absl::AnyInvocable<void(absl::Status)> done) override;
  kv::WatchStreamId OpenWatches(kv::WatchSink* sink) override;
  void AskWatches(kv::WatchStreamId stream,
                  etcdserverpb::WatchRequest request) override;
  void OnWritable(kv::WatchStreamId stream) override;
  void CloseWatches(kv::WatchStreamId stream) override;
  void KeepAlive(int64_t lease,
                 Done<etcdserverpb::LeaseKeepAliveResponse> done) override;
  void TimeToLive(etcdserverpb::LeaseTimeToLiveRequest request,
                  Done<etcdserverpb::LeaseTimeToLiveResponse> done) override;
  void Leases(Done<etcdserverpb::LeaseLeasesResponse> done) override;
  void LeasesHaveKeyIn(std::optional<std::vector<int64_t>> leases,
                       std::vector<kv::KeyRange> ranges,
                       Done<bool> done) override;
  void Defragment(absl::AnyInvocable<void(absl::Status)> done) override;
  etcdserverpb::ResponseHeader header() const override;
  // See SpaceGuard.
  void SetQuota(uint64_t bytes) { space_.SetQuota(bytes); }
  const SpaceGuard& space() const { return space_; }
  const kv::MemoryLimits& memory() const { return store_.factory().memory; }
  // Reports the size of the responses that clients have not received yet.
  void SetUnsentBytes(int64_t bytes) { store_.SetUnsentBytes(bytes); }
  // Returns true while a live import keeps clients from writing.
  bool following() const { return store_.following(); }
  // See LocalStore.
  Instant last_import_step() const { return store_.last_import_step(); }
  bool has_partial_revision() const { return store_.has_partial_revision(); }
  bool cannot_flush() const { return store_.cannot_flush(); }
  // Returns true if the leader reaches too few members for a write, or has not
  // yet reached enough of them since its election.
  bool LacksMemberQuorum() const;
  // See AutoCompaction. Only the leader's setting takes effect.
  void SetRetention(const RetentionOptions& options) {
    compaction_.SetRetention(options);
  }
  // See WatchStreams.
  void SetProgressInterval(Duration interval) {
    store_.watches().SetProgressInterval(interval);
  }

  struct Counts {
    kv::Revision revision = 0;
    kv::Revision compacted = 0;
    size_t watch_streams = 0;
    size_t watchers = 0;
    size_t backlog = 0;  // Commands that the state machine has not applied yet.
    std::optional<size_t> leases;  // Known only on the leader.
    uint64_t proposals_pending = 0;
    uint64_t proposals_failed = 0;
    size_t peak_replaced_bytes = 0;  // See kv::Machine.
  };
  Counts counts() const;

  absl::Status Admit(absl::string_view command) override;
  void Await(raft::LogIndex index, ProposeDone done) override;
  raft::LogIndex Release(raft::LogIndex wanted) override;
  absl::StatusOr<bool> CanFollow(const storage::Snapshot& snapshot) override;
  void Serve(const std::string& call, ProposeDone done) override;
  void Leave(bool keep, absl::AnyInvocable<void()> closed) override;

  // Replies with an archive that starts with `head` and contains the whole
  // store, including every entry that was applied before this call.
  void Archive(std::string head, Reply<std::shared_ptr<ByteSource>> reply);
  // Returns a restorer that writes an archive to this server's store directory.
  // Use it only while the server belongs to no cluster.
  std::shared_ptr<KvRestorer> NewRestorer() const {
    return std::make_shared<KvRestorer>(store_.dir(), store_.factory());
  }

  // Reads the status linearizably. Does not set `has_users`.
  void ReadImportStatus(Done<kv::ImportStatus> done);

  // For integrity checks (jaco/ops/integrity).

  // Returns true if the store is open and not about to be replaced.
  bool HasRows() const;
  // See LocalStore.
  bool is_unconfirmed_download() const {
    return store_.is_unconfirmed_download();
  }
  void ConfirmDownload() { store_.ConfirmDownload(); }
  // Says whether space waits to be freed, which an archive can prevent.
  SpaceReclaimer::Need space_need() const;
  // Returns a number that changes before the store's files are closed or
  // replaced. The result of an integrity check is valid only while this number
  // stays the same.
  uint64_t generation() const { return store_.generation(); }
  // Passes `done` the state machine's digest after the entry at `index`, or
  // nullopt if that entry is too old. The cluster state must have applied the
  // entry.
  void DigestAt(raft::LogIndex index, Done<std::optional<Hash128>> done);
  // Passes `done` the result of Backend::TableFiles.
  void ListTableFiles(Done<std::vector<storage::TableFile>> done);
  // Returns true if the Raft log still has every command of the key store.
  bool CanRebuildFromLog() const { return store_.cursor().HasAllCommands(); }
  // Sets the store aside, and rebuilds it from the log or from another member.
  // If `diverged` is true, also cancels all watches. Requires HasRows().
  void Rebuild(const absl::Status& reason, bool diverged);
  // Sets the callback that runs when a read, a backup or a snapshot transfer
  // fails because of corruption. The store stays in place until Rebuild.
  void OnCorruption(CorruptionHandler handler) {
    on_corruption_ = std::move(handler);
  }

  // A hash of the whole state, for tests. It is the same on all servers with
  // the same applied index. `hash` is nullopt while a command is partly
  // applied.
  struct StateDigest {
    raft::LogIndex applied;
    std::optional<Hash128> hash;
  };
  void Digest(Done<StateDigest> done);
  // Returns the log index up to which the store survives a restart. For tests.
  raft::LogIndex durable() const { return store_.durable(); }

 private:
  LocalStore::Hooks StoreHooks();
  KeyLeases::Hooks LeaseHooks();
  AutoCompaction::Hooks CompactionHooks();
  void OnStateChange();
  // These two are `Write` and `AskWatches` without the recovery fence.
  void Propose(kv::Command command, Done<kv::Response> done);
  void RequestWatch(kv::WatchStreamId stream,
                    etcdserverpb::WatchRequest request);
  void ProposeEntry(const kv::Command& command,
                    std::vector<Done<kv::Response>> callbacks);
  void SubmitKeyRead(std::unique_ptr<PendingRead> read, bool serializable);
  void RespondOnceApplied(raft::LogIndex index, kv::Response&& response,
                          Done<kv::Response> done);
  void Respond(kv::Response&& response, Done<kv::Response>& done);

  Node* const node_;
  const env::Environment env_;
  CorruptionHandler on_corruption_ = [](const absl::Status&, bool) {};
  SpaceGuard space_;
  CommandFence fence_;
  LocalStore store_;
  ProposalTracker proposals_;
  WriteGrouper grouper_;
  KeyLeases leases_;
  LeaseEndpoint lease_endpoint_;
  AutoCompaction compaction_;
  uint64_t proposals_pending_ = 0;
  uint64_t proposals_failed_ = 0;
  SnapshotExports exports_;
  StoreRecovery recovery_;
  RecoveryFence recovery_fence_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_REPLICATED_KV_H_
