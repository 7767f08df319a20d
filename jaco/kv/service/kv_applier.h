// The part of the key store that runs off the event loop: the store, the state
// machine and the watches. The loop passes it one ApplyBatch at a time, so
// everything happens in a single order, both in the simulator and in
// production.

#ifndef JACO_KV_SERVICE_KV_APPLIER_H_
#define JACO_KV_SERVICE_KV_APPLIER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/mvcc/lessor.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/digest_history.h"
#include "jaco/kv/service/part_pacer.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/response_memory.h"
#include "jaco/kv/service/write_results.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/forwarding_store.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/kv/watch/watch_hub.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// The metadata record that holds the store's history ID (see
// ApplyBatch::history). `Machine` uses other names for its own records.
inline constexpr absl::string_view kHistoryMetadataName = "history";
// Returns the history ID for a key store that cluster `cluster_id` first used
// at log index `since`.
std::string HistoryOf(absl::string_view cluster_id, raft::LogIndex since);

struct KeyEntry {
  raft::EntryPtr entry;  // A key store command.
  bool awaited = false;  // True if this server is waiting for the result.
  // The parsed command, if the applier has already parsed it.
  std::optional<kv::Command> command = std::nullopt;
  bool prefetched = false;  // True once its rows have been loaded.
};

// An operation on a client's watch stream. The event loop assigns the stream
// IDs.
struct WatchOp {
  enum class Kind : uint8_t { kOpen, kAsk, kRoom, kNoRoom, kClose };
  Kind kind = Kind::kOpen;
  kv::WatchStreamId stream = 0;
  etcdserverpb::WatchRequest request = {};  // Set for kAsk.
};

// One unit of work for KvApplier: the inputs from the event loop, followed by
// the outputs.
struct ApplyBatch {
  enum class Opening : uint8_t {
    kNo,
    kOpen,   // Open or reopen the store. The batch has no other work.
    kAdopt,  // Like kOpen, but install the received snapshot first.
    kReset,  // Like kOpen, but set the corrupt store aside and start empty.
  };
  Opening opening = Opening::kNo;
  // Meaningful only if `opening` is set. True if the store being replaced
  // differed from the stores of a majority of servers, so watchers may have
  // received wrong events.
  bool diverged = false;
  // Meaningful only for kOpen. Nonzero if this server has the only copy of the
  // keys. If the store on disk has not applied this index, opening it then
  // fails without changing its files.
  raft::LogIndex applied_min;
  // The history ID, which identifies the cluster and its first use of the key
  // store. Empty if the cluster has never used it. A store with a different ID
  // is left over from a cluster that no longer exists.
  std::string history;
  std::vector<KeyEntry> entries;  // The next commands in the log.
  raft::LogIndex upto;  // The log has no other commands up to this index.
  std::vector<std::unique_ptr<PendingRead>> reads;
  std::vector<WatchOp> watch_ops;
  std::optional<absl::Status> flushed;  // The result of the last FlushJob.
  bool flush = false;                   // Flush even if little has changed.
  bool defragment = false;              // Make the next flush reclaim space.
  bool is_defragment_awaited = false;   // Run it at full speed.
  bool notify_progress = false;      // Send progress notifications to watchers.
  bool catch_up = true;              // Serve lagging watchers from history.
  bool may_separate_values = false;  // See Backend::AllowSeparateValues.
  int64_t unsent_bytes = 0;          // See ResponseMemory.

  // The applier sets the remaining fields. Reads that it has not completed stay
  // in `reads`.
  bool opened = false;    // False if `opening` failed for lack of disk space.
  bool has_rows = false;  // True if a store is open, possibly the previous one.
  std::string note;       // A message to log for operators.
  // Meaningful only if `opened` is true. See StoreDir::SetUnconfirmed.
  bool unconfirmed = false;
  std::vector<WriteResults> results;  // Only those of awaited commands.
  std::vector<std::unique_ptr<PendingRead>> answered;
  // Reads that ran into corruption, and the first of their errors. The store
  // remains usable, because a read changes nothing.
  std::vector<std::unique_ptr<PendingRead>> failed;
  absl::Status read_error;
  std::vector<std::pair<kv::WatchStreamId, etcdserverpb::WatchResponse>>
      responses;
  // Leases that were granted or removed. A removed lease has a TTL of 0.
  std::vector<kv::GrantedLease> leases;
  kv::Backend::FlushJob flush_job;  // If set, the caller must run it.
  // Whether `flush_job` is the first and the last of a defragmentation.
  bool begins_defragment = false;
  bool ends_defragment = false;
  uint64_t bytes = 0;          // The size of the store.
  uint64_t garbage_bytes = 0;  // See Backend::garbage_bytes.
  // True if the disk is nearly full. Checked only after a flush.
  bool lacks_space = false;
  raft::LogIndex applied;
  raft::LogIndex durable;
  kv::Revision revision = 0;
  kv::Revision compacted = 0;  // History below this revision is gone.
  size_t watchers = 0;
  size_t peak_replaced_bytes = 0;     // See Machine.
  bool has_partial_revision = false;  // See Machine.
  std::string import_state;  // A serialized ImportState, only if `following`.
  bool following = false;    // True while the store follows another cluster.
  // True if the applier needs another batch even without new input.
  bool has_more_work = false;
  // True if it needs one once `unsent_bytes` has fallen.
  bool waits_for_memory = false;
  // True if nothing can become durable until the store is reopened.
  bool broken = false;
  // If not OK, the store is corrupt and the next batch must set `opening`.
  // Results produced before the corruption was found are valid, but the
  // progress fields are not set.
  absl::Status damage;
};

// Runs one batch at a time, on the key store's disk lane. Brief batches may run
// on the event loop instead.
class KvApplier {
 public:
  // One step of a command, read or watch reads up to kRowsPerStep rows. A batch
  // runs up to kStepsPerBatch steps, not counting steps that finish their work.
  // Writes wait for the current batch, and batches are cheap, so a long read is
  // spread over many short batches.
  static constexpr int64_t kRowsPerStep = 1000;
  static constexpr int kStepsPerBatch = 4;
  // A batch ends after this many grouped writes, which bounds the memory and
  // the delay of their results.
  static constexpr int kGroupedWritesPerBatch = 1024;
  // An import installs one revision at a time. This many count as one step.
  static constexpr int kImportedRevisionsPerStep = 128;
  // The limit on responses to one stream in one batch. Before the next batch,
  // the applier learns whether the client accepts more.
  static constexpr size_t kStreamBytesPerBatch = size_t{1} << 20;
  // The limits for a brief batch: the number of keys, the size of their values,
  // and the number of watch responses. Such a batch takes less than a
  // millisecond.
  static constexpr size_t kBriefKeys = 128;
  static constexpr size_t kBriefBytes = size_t{256} << 10;
  static constexpr size_t kBriefResponses = 512;

  KvApplier(kv::StoreDir dir, kv::BackendFactory factory);
  ~KvApplier();

  // Returns the number of free bytes below which the disk is nearly full.
  static uint64_t DiskReserve(const kv::BackendFactory& factory);

  // Runs a batch. An error means that the server must stop. Corruption is
  // reported in ApplyBatch::damage instead, because another server may have an
  // intact store.
  absl::Status Run(env::FileSystem& fs, ApplyBatch& batch);
  // Runs a batch directly on the event loop if it is brief and needs no file
  // I/O, which saves two thread switches. Otherwise returns nullopt, and the
  // caller must use `Run`.
  std::optional<absl::Status> RunIfBrief(ApplyBatch& batch);

 private:
  // The WatchSink for one stream.
  class Stream;

  absl::Status Open(env::FileSystem& fs, ApplyBatch& batch);
  absl::Status OpenRows(env::FileSystem& fs, ApplyBatch& batch);
  absl::Status OpenPresent(env::FileSystem& fs, raft::LogIndex applied_min);
  absl::StatusOr<std::string> ReadHistory();
  absl::Status WriteHistoryId(const std::string& history);
  void BeginBatch(const ApplyBatch& batch);
  absl::Status Work(ApplyBatch& batch);
  absl::Status Apply(ApplyBatch& batch);
  // Returns true if the current or the next command may take a step.
  bool MayStep() const;
  // Returns true if the next command is a compaction that would cancel watchers
  // which lag only because of a large revision.
  bool CompactionAwaitsWatchers() const;
  absl::Status Step(ApplyBatch& batch);
  bool IsBrief(const ApplyBatch& batch) const;
  absl::Status PrefetchEntries();
  absl::Status PrefetchReads(const ApplyBatch& batch);
  absl::Status Prefetch(std::vector<absl::string_view> keys);
  // Starts the next command, or applies all of it if it is a group.
  absl::Status BeginNext(ApplyBatch& batch);
  absl::Status ApplyGroup(kv::CommandGroup group, ApplyBatch& batch);
  void Conclude(kv::ApplyResult result, ApplyBatch& batch);
  void ReportLeaseChanges(raft::LogIndex index, const kv::ApplyResult& result,
                          ApplyBatch& batch) const;
  void RecordDigest();
  void Publish(const kv::Events& events);
  absl::Status Answer(ApplyBatch& batch);
  bool MayAnswer(const PendingRead& read) const;
  absl::Status Watch(ApplyBatch& batch);
  void Follow(const WatchOp& op);
  void Ask(kv::WatchStreamId in_hub, const etcdserverpb::WatchRequest& request);
  void Flush(ApplyBatch& batch);
  absl::Status CheckFreeSpace(env::FileSystem& fs, ApplyBatch& batch);
  void Report(ApplyBatch& batch);
  void TakeWatchOps(ApplyBatch& batch);
  void GiveResponses(ApplyBatch& batch);
  // Returns true if the store was reopened and has not yet reapplied everything
  // that it had applied before, or if it has only part of an import or of a
  // revision. A batch that met corruption may have published revisions beyond
  // `highest_`.
  bool IsBehind() const {
    return machine_->applied() < highest_ || rows_.revision() < published_ ||
           IsInsideEntry();
  }
  bool IsInsideEntry() const {
    return machine_->installing() || machine_->has_partial_revision();
  }

  const kv::StoreDir dir_;
  const kv::BackendFactory factory_;
  // The free space that the next attempt to reopen the store requires.
  uint64_t free_bytes_to_open_;
  std::unique_ptr<kv::Backend> backend_;
  std::unique_ptr<kv::Machine> machine_;
  std::string history_;              // The history ID in the store.
  bool broken_ = false;              // True if nothing more can become durable.
  bool defragment_ = false;          // True if a defragmentation should begin.
  bool defragmenting_ = false;       // True if one needs another flush.
  bool hurries_defragment_ = false;  // Until neither of the two above is set.
  // See ApplyBatch::diverged. Stays set until a new store is open.
  bool diverged_ = false;
  // True from a kReset batch until the corrupt store has been moved aside. A
  // full disk can delay the move.
  bool must_set_aside_ = false;
  raft::LogIndex highest_;
  raft::LogIndex last_import_;  // The latest entry that commits an import.
  // The latest entry of which a flush may have written a part that no snapshot
  // may end with.
  raft::LogIndex split_entry_;
  PartPacer parts_{factory_.memory, DiskReserve(factory_)};
  DigestHistory digests_;

  std::deque<KeyEntry> entries_;
  raft::LogIndex upto_;
  std::optional<KeyEntry> current_;  // The command being applied.
  std::vector<kv::LeaseId> ending_;  // Leases that `current_` may remove.
  int steps_ = 0;                    // Steps taken in this batch.
  int imported_ = 0;                 // Revisions installed in this batch.
  int grouped_writes_ = 0;           // Applied in this batch.

  kv::ForwardingStore rows_;
  std::unique_ptr<kv::WatchHub> hub_;
  kv::Revision published_ = 0;
  // A revision without events from which watchers are catching up, or 0.
  kv::Revision unpublished_ = 0;
  std::deque<WatchOp> watch_ops_;
  std::map<kv::WatchStreamId, std::unique_ptr<Stream>> streams_;
  // Streams that reached kStreamBytesPerBatch.
  std::vector<kv::WatchStreamId> full_;
  // Streams that were refused events for lack of memory.
  std::set<kv::WatchStreamId> starved_;
  ResponseMemory memory_{factory_.memory};
  std::vector<std::pair<kv::WatchStreamId, etcdserverpb::WatchResponse>>
      responses_;  // Watch responses produced in this batch.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_KV_APPLIER_H_
