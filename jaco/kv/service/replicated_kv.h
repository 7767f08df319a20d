// The key store of a server: a state machine that runs on its own disk lane and
// is fed from the Raft log. docs/decisions/0023-key-store.md explains the
// design.

#ifndef JACO_KV_SERVICE_REPLICATED_KV_H_
#define JACO_KV_SERVICE_REPLICATED_KV_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/service/access_fence.h"
#include "jaco/kv/service/auto_compaction.h"
#include "jaco/kv/service/key_leases.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/service/kv_backup_stream.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/kv/service/kv_snapshot_receiver.h"
#include "jaco/kv/service/kv_snapshot_sender.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/retention.h"
#include "jaco/kv/service/space_guard.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/kv/watch/watch_hub.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"
#include "jaco/server/replica/async_state_machine.h"

namespace jaco::server {

// If a cluster never uses keys, this creates no files and runs no disk jobs.
class ReplicatedKv final : public KvService, public AsyncStateMachine {
 public:
  // The leader rejects new commands while this many callers are waiting for
  // logged commands to be applied.
  static constexpr size_t kAwaitedMax = 8192;
  // The leader also rejects new commands when unapplied commands reach this
  // size, whether or not a caller still waits. The log keeps them in memory
  // until they are applied.
  static constexpr size_t kBacklogBytesMax = size_t{128} << 20;
  // The maximum number of reads that wait for a quorum or for the applier.
  static constexpr size_t kPendingReadsMax = 16'384;
  // The limits on the commands in one batch. The last command may exceed the
  // byte limit.
  static constexpr size_t kBatchEntriesMax = 1024;
  static constexpr size_t kBatchBytesMax = size_t{4} << 20;
  // How long to wait for a command's result, or for the entry that must be
  // applied before a read.
  static constexpr Duration kWaitTimeout = Seconds(10);
  // How long to wait for the entry that must be durable before a snapshot.
  static constexpr Duration kSnapshotWaitTimeout = Seconds(30);
  // Changes are flushed after this long, even if there are few of them.
  static constexpr Duration kFlushAfter = Seconds(60);
  // The minimum interval between the earlier flushes that log compaction
  // requests.
  static constexpr Duration kFlushEvery = Seconds(10);
  // The initial and maximum delay between checks for free disk space.
  static constexpr Duration kRetry = Seconds(1);
  static constexpr Duration kRetryMax = Seconds(300);
  // The interval between progress notifications to watchers that request them.
  static constexpr Duration kProgressEvery = Seconds(600);

  // `node` must outlive this object.
  ReplicatedKv(Node* node, const kv::RocksDbStoreOptions& disk);
  ~ReplicatedKv() override;

  void Write(kv::Command command, Done<kv::Response> done) override;
  void Range(etcdserverpb::RangeRequest request,
             Done<etcdserverpb::RangeResponse> done) override;
  void Read(etcdserverpb::TxnRequest request,
            Done<etcdserverpb::TxnResponse> done) override;
  void Hash(kv::Revision revision,
            Done<etcdserverpb::HashKVResponse> done) override;
  void Probe(absl::AnyInvocable<void(absl::Status)> done) override;
  kv::WatchStreamId OpenWatches(kv::WatchSink* sink) override;
  void AskWatches(kv::WatchStreamId stream,
                  etcdserverpb::WatchRequest request) override;
  void OnRoom(kv::WatchStreamId stream) override;
  void CloseWatches(kv::WatchStreamId stream) override;
  void KeepAlive(int64_t lease,
                 Done<etcdserverpb::LeaseKeepAliveResponse> done) override;
  void TimeToLive(etcdserverpb::LeaseTimeToLiveRequest request,
                  Done<etcdserverpb::LeaseTimeToLiveResponse> done) override;
  void Leases(Done<etcdserverpb::LeaseLeasesResponse> done) override;
  void Defragment(absl::AnyInvocable<void(absl::Status)> done) override;
  etcdserverpb::ResponseHeader header() const override;
  // See SpaceGuard.
  void SetQuota(uint64_t bytes) { space_.SetQuota(bytes); }
  const SpaceGuard& space() const { return space_; }
  // See AutoCompaction. Only the leader's setting takes effect.
  void SetRetention(const RetentionOptions& options) {
    compaction_.SetRetention(options);
  }

  struct Counts {
    kv::Revision revision = 0;
    kv::Revision compacted = 0;
    size_t watch_streams = 0;
    size_t watchers = 0;
    size_t backlog = 0;  // Commands that the state machine has not applied yet.
    std::optional<size_t> leases;  // Known only on the leader.
  };
  Counts counts() const {
    return {revision_, compacted_,      streams_.size(),
            watchers_, backlog_.size(), leases_.count()};
  }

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
  std::shared_ptr<KvRestorer> Intake() const {
    return std::make_shared<KvRestorer>(place_, format_);
  }

  // For integrity checks (jaco/ops/integrity): raft_keys_integrity.cc.

  // Returns true if the store is open and not about to be replaced.
  bool HasRows() const;
  // Returns a number that changes before the store's files are closed or
  // replaced. A finding is valid only for the generation in which it was made.
  uint64_t generation() const { return generation_ + openings_; }
  // Passes `done` the state machine's digest after the entry at `index`, or
  // nullopt if that entry is too old. The cluster state must have applied the
  // entry.
  void DigestAt(raft::LogIndex index, Done<std::optional<Hash128>> done);
  // Passes `done` the result of Backend::TableFiles.
  void ListTableFiles(Done<std::vector<std::string>> done);
  // Returns true if the Raft log still has every command of the key store.
  bool CanRebuildFromLog() const { return !LogLacksRows(); }
  // Sets the store aside, and rebuilds it from the log or from another member.
  // If `diverged` is true, also cancels all watches. Requires HasRows().
  void Rebuild(const absl::Status& reason, bool diverged);
  // Sets the callback that runs when a backup or a snapshot transfer finds
  // corruption that does not cause a rebuild by itself.
  void OnCorruption(absl::AnyInvocable<void()> suspect) {
    suspect_ = std::move(suspect);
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
  raft::LogIndex durable() const { return durable_; }

 private:
  struct Awaited {
    Instant deadline;
    ProposeDone done;
  };
  enum class Phase : uint8_t {
    kUnused,  // The key store has not been used yet.
    kClosed,  // The store is waiting to be opened, or is being opened.
    kOpen,
  };

  // Applying the log to the store: replicated_kv.cc, replicated_kv_batches.cc.
  void OnStateChange();
  void Scan();
  void MaybeScheduleBatch();
  bool CanStartBatch() const;
  bool HasWork() const;
  ApplyBatch NextBatch();
  std::optional<ApplyBatch> OpeningBatch();
  void Feed(ApplyBatch* turn);
  void Submit(ApplyBatch turn);
  void Run(const std::shared_ptr<ApplyBatch>& turn);
  void OnBatchDone(ApplyBatch& turn, const absl::Status& status);
  void OnOpened(const ApplyBatch& turn);
  void OnWorked(ApplyBatch& turn);
  void TakeBack(ApplyBatch& turn);
  void HandOut(ApplyBatch& turn);
  void StartFlush(kv::Backend::FlushJob job);
  void OnDurable(raft::LogIndex durable);
  void RetryOpening();
  void FlushAt(Instant when);
  void ArmExpiry();
  void ExpireAwaited();
  void ArmReadTimeout();
  void ExpirePendingReads();
  raft::LogIndex Reached() const;
  void SetApplied(raft::LogIndex applied);
  void Use();
  std::string History() const;
  void Close(bool keep, std::shared_ptr<KvApplier> lane,
             absl::AnyInvocable<void()> closed);

  // Client requests: replicated_kv_calls.cc.
  void SubmitRead(std::unique_ptr<PendingRead> question, bool serializable);
  void SubmitKeyRead(std::unique_ptr<PendingRead> question, bool serializable);
  void NoteReplayed();
  bool HasReplayed() const;
  void Confirm();
  void RespondOnceApplied(raft::LogIndex index, kv::Response response,
                          Done<kv::Response> done);
  void Enqueue(std::unique_ptr<PendingRead> question);
  void AskLeader(const KeysCall& call,
                 absl::AnyInvocable<void(absl::StatusOr<KeysReply>)> done);
  void ServeKeepAlive(kv::LeaseId id, ProposeDone done);
  void ServeTimeToLive(const etcdserverpb::LeaseTimeToLiveRequest& request,
                       ProposeDone done);
  void Order(WatchOp order);
  void ReleaseHeld();
  void Deliver(kv::WatchStreamId id, etcdserverpb::WatchResponse response);
  void ArmProgress();
  void Fill(etcdserverpb::ResponseHeader* header) const;
  KeyLeases::Hooks LeaseHooks();
  AutoCompaction::Hooks CompactionHooks();

  // Snapshots and recovery: replicated_kv_snapshots.cc.
  void MakeKvSnapshot(raft::LogIndex least, KvSnapshotSender::Made made);
  void ServeFetch(FetchCall call, ProposeDone done);
  void Fetch(FetchCall fetch,
             absl::AnyInvocable<void(absl::StatusOr<FetchReply>)> done);
  KvSnapshotReceiver::Hooks FetchHooks();
  void CloseKvSnapshots(absl::AnyInvocable<void()> ended);
  void OnUnreadableKvSnapshot(const absl::Status& status);
  bool LogLacksRows() const;
  bool LacksRows() const;
  bool IsOnlyVoter() const;
  std::vector<raft::NodeId> OtherMembers() const;
  bool StartOver(const absl::Status& damage);
  void FetchMissing();
  void TransferLeadership();

  Node* const node_;
  const env::Environment env_;
  const kv::StoreDir place_;
  const kv::BackendFactory format_;
  std::shared_ptr<KvApplier> lane_;
  uint64_t generation_ = 0;  // Incremented when this server leaves a cluster.
  uint64_t openings_ = 0;
  absl::AnyInvocable<void()> suspect_ = [] {};
  Phase phase_ = Phase::kUnused;
  bool busy_ = false;           // The applier is running a batch.
  bool batch_posted_ = false;   // A task to start a batch is posted.
  bool flushing_ = false;       // A flush job is running.
  bool adopt_ = false;          // A received snapshot awaits installation.
  bool reopen_ = false;         // The store cannot flush until reopened.
  bool needs_reset_ = false;    // The corrupt store must be set aside.
  bool diverged_ = false;       // See ApplyBatch.
  bool has_more_work_ = false;  // See ApplyBatch.
  bool dirty_ = false;          // There is work other than log entries.
  bool has_history_ = false;    // The applier has the history ID.

  raft::LogIndex seen_;          // The last log index scanned for commands.
  raft::LogIndex last_command_;  // The last command up to `seen_`.
  // The last command at the time when the restarted server had caught up with
  // what it knew before the restart. Serializable reads and watches from the
  // current revision wait for this command.
  std::optional<raft::LogIndex> replayed_;
  raft::LogIndex fed_;      // The last index passed to the applier.
  raft::LogIndex applied_;  // The last index that the state machine applied.
  raft::LogIndex durable_;
  kv::Revision revision_ = kv::kFirstRevision;
  kv::Revision compacted_ = 0;
  size_t watchers_ = 0;

  // The index and size of each scanned command that is not applied yet.
  std::deque<std::pair<raft::LogIndex, size_t>> backlog_;
  size_t backlog_bytes_ = 0;

  std::map<raft::LogIndex, Awaited> awaited_;
  std::vector<std::unique_ptr<PendingRead>> pending_reads_;
  size_t confirming_ = 0;  // Reads that are waiting for a quorum.
  // Reads whose quorum check has not started yet.
  std::vector<std::unique_ptr<PendingRead>> to_confirm_;
  std::vector<WatchOp> watch_ops_;
  // Watch requests that are held until the replay after a restart has finished.
  std::map<kv::WatchStreamId, std::vector<WatchOp>> held_;
  std::optional<absl::Status> flushed_;
  bool flush_ = false;
  bool notify_progress_ = false;
  bool defragment_ = false;
  // Callbacks that wait for the next defragmenting flush and for the running
  // one, respectively.
  std::vector<absl::AnyInvocable<void(absl::Status)>> defragment_requests_;
  std::vector<absl::AnyInvocable<void(absl::Status)>> defragments_in_progress_;

  struct Stream {
    kv::WatchSink* sink = nullptr;
    bool has_room = true;  // As last reported to the applier.
  };
  std::map<kv::WatchStreamId, Stream> streams_;
  kv::WatchStreamId next_stream_ = 1;

  SpaceGuard space_;
  AccessFence fence_;
  KeyLeases leases_;
  AutoCompaction compaction_;
  KvSnapshotSender copies_;
  KvSnapshotReceiver fetch_;
  // Backups that may still be in progress.
  std::vector<std::weak_ptr<KvBackupStream>> archives_;
  // The last snapshot passed to CanFollow, and the index that the store must
  // reach for it.
  std::optional<std::pair<raft::EntryId, raft::LogIndex>> asked_about_;

  // Leadership transfers attempted because this server lost its store.
  size_t transfer_attempts_ = 0;
  // Rotates through the members that a leader without a successor asks for a
  // snapshot.
  size_t asked_others_ = 0;
  env::TimerId transfer_timer_ = 0;

  // True if the disk has been full since the last opening.
  bool was_out_of_space_ = false;
  Duration retry_ = kRetry;
  env::TimerId retry_timer_ = 0;
  env::TimerId flush_timer_ = 0;
  Instant flush_at_;
  Instant last_flush_;
  env::TimerId expiry_timer_ = 0;
  env::TimerId read_timeout_timer_ = 0;
  env::TimerId progress_timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_REPLICATED_KV_H_
