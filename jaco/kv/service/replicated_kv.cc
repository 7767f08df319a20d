#include "jaco/kv/service/replicated_kv.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/rocksdb/rocksdb_backend.h"
#include "jaco/kv/store/memory_backend.h"

namespace jaco::server {
namespace {

kv::BackendFactory FormatOf(const NodeOptions& options,
                            const kv::RocksDbStoreOptions& disk) {
  return options.use_rocksdb
             ? kv::RocksDbBackendFactory(disk)
             : kv::MemoryBackendFactory(options.store.flush_entries);
}

}  // namespace

ReplicatedKv::ReplicatedKv(Node* node, const kv::RocksDbStoreOptions& disk)
    : node_(node),
      env_(node->env()),
      place_{node->options().data_dir},
      format_(FormatOf(node->options(), disk)),
      lane_(std::make_shared<KvApplier>(place_, format_)),
      space_(node),
      leases_(env_, node->options().raft.election_timeout, LeaseHooks()),
      compaction_(env_, CompactionHooks()),
      copies_(
          env_,
          [this](raft::LogIndex least, KvSnapshotSender::Made made) {
            MakeKvSnapshot(least, std::move(made));
          },
          [this](const absl::Status& s) { OnUnreadableKvSnapshot(s); }),
      fetch_(env_, place_, format_, FetchHooks()) {
  node_->Pair(this);
  node_->WatchState([this] { OnStateChange(); });
}

ReplicatedKv::~ReplicatedKv() {
  for (env::TimerId timer :
       {retry_timer_, flush_timer_, expiry_timer_, read_timeout_timer_,
        progress_timer_, transfer_timer_}) {
    env_.loop->Cancel(timer);
  }
}

// ---- The log.

void ReplicatedKv::OnStateChange() {
  if (node_->state().keys_since().value() != 0) Use();
  Scan();
  NoteReplayed();
  leases_.OnApplied();
  leases_.OnMachine(Reached());
  FetchMissing();
  MaybeScheduleBatch();
}

void ReplicatedKv::Use() {
  if (phase_ == Phase::kUnused) phase_ = Phase::kClosed;
}

void ReplicatedKv::Scan() {
  const raft::Raft& raft = *node_->raft();
  const raft::LogIndex start = raft.log().start().index;
  if (seen_ < start) {
    seen_ = start;
    // The log start covers commands that the store may lack.
    if (LogLacksRows()) last_command_ = start;
  }
  while (seen_ < raft.applied()) {
    seen_ = seen_.Next();
    const raft::Entry& entry = *raft.log().At(seen_);
    if (entry.kind == raft::EntryKind::kCommand &&
        fsm::KeysPayload(entry.data).has_value()) {
      last_command_ = seen_;
      backlog_.emplace_back(seen_, entry.data.size());
      backlog_bytes_ += entry.data.size();
    }
  }
}

std::string ReplicatedKv::History() const {
  const raft::LogIndex since = node_->state().keys_since();
  if (since.value() == 0) return "";
  return HistoryOf(node_->state().cluster()->id(), since);
}

void ReplicatedKv::SetApplied(raft::LogIndex applied) {
  applied_ = applied;
  while (!backlog_.empty() && backlog_.front().first <= applied) {
    backlog_bytes_ -= backlog_.front().second;
    backlog_.pop_front();
  }
}

// Returns the log index up to which the state machine has applied all commands.
raft::LogIndex ReplicatedKv::Reached() const {
  return applied_ >= last_command_ ? std::max(applied_, seen_) : applied_;
}

void ReplicatedKv::Feed(ApplyBatch* turn) {
  const raft::Log& log = node_->raft()->log();
  if (fed_ < log.start().index) {
    if (LacksRows()) return;
    fed_ = log.start().index;
  }
  if (fed_ < seen_)
    turn->entries.reserve(std::min<size_t>(seen_ - fed_, kBatchEntriesMax));
  size_t bytes = 0;
  while (fed_ < seen_ && turn->entries.size() < kBatchEntriesMax &&
         bytes < kBatchBytesMax) {
    fed_ = fed_.Next();
    const raft::EntryPtr& entry = log.At(fed_);
    if (entry->kind != raft::EntryKind::kCommand ||
        !fsm::KeysPayload(entry->data).has_value()) {
      continue;
    }
    bytes += entry->data.size();
    turn->entries.push_back({entry, awaited_.contains(fed_)});
  }
  turn->upto = fed_;
}

absl::Status ReplicatedKv::Admit(absl::string_view command) {
  const auto payload = fsm::KeysPayload(command);
  if (!payload.has_value()) return absl::OkStatus();
  if (awaited_.size() >= kAwaitedMax || backlog_bytes_ >= kBacklogBytesMax) {
    return MakeError(ErrorCode::kRateLimited,
                     "the key store is too far behind the log");
  }
  if (LacksRows()) {
    return MakeError(ErrorCode::kNoLeader,
                     "the leader has lost its keys; another one takes over");
  }
  if (!fence_.Passes(*node_->raft(), *payload)) {
    return MakeError(ErrorCode::kConflict,
                     etcd::ErrorText(etcd::Error::kAuthRevisionOld));
  }
  absl::Status room = space_.Admit(*payload);
  // Run a batch to refresh the size, because space may have been freed.
  if (!room.ok()) dirty_ = true;
  return room;
}

void ReplicatedKv::Await(raft::LogIndex index, ProposeDone done) {
  awaited_[index] = {env_.clock->Now() + kWaitTimeout, std::move(done)};
  ArmExpiry();
}

void ReplicatedKv::ArmExpiry() {
  if (expiry_timer_ != 0 || awaited_.empty()) return;
  expiry_timer_ =
      env_.loop->After(awaited_.begin()->second.deadline - env_.clock->Now(),
                       [this] { ExpireAwaited(); });
}

void ReplicatedKv::ExpireAwaited() {
  expiry_timer_ = 0;
  const Instant now = env_.clock->Now();
  std::vector<ProposeDone> expired;
  while (!awaited_.empty() && awaited_.begin()->second.deadline <= now) {
    expired.push_back(std::move(awaited_.begin()->second.done));
    awaited_.erase(awaited_.begin());
  }
  ArmExpiry();
  for (ProposeDone& done : expired) {
    done(MakeError(ErrorCode::kTimeout,
                   "the write is in the log, and will take effect"));
  }
}

// Reads need a timeout: the log may lack the entries that the store is missing,
// and the servers that have the data may be unreachable.
void ReplicatedKv::ArmReadTimeout() {
  if (read_timeout_timer_ != 0) return;
  read_timeout_timer_ = env_.loop->After(kRetry, [this] {
    read_timeout_timer_ = 0;
    ExpirePendingReads();
  });
}

// Reads that are currently in a batch are checked after the applier returns
// them.
void ReplicatedKv::ExpirePendingReads() {
  const auto waits = [this, now = env_.clock->Now()](const auto& question) {
    return question->deadline > now ||
           (question->applied <= applied_ && question->durable <= durable_);
  };
  const auto late = std::stable_partition(pending_reads_.begin(),
                                          pending_reads_.end(), waits);
  std::vector<std::unique_ptr<PendingRead>> given_up(
      std::make_move_iterator(late),
      std::make_move_iterator(pending_reads_.end()));
  pending_reads_.erase(late, pending_reads_.end());
  if (busy_ || !pending_reads_.empty()) ArmReadTimeout();
  for (auto& question : given_up) {
    question->Finish(etcd::MakeError(etcd::Error::kTimeoutAppliedIndex));
  }
}

// ---- Durability.

void ReplicatedKv::StartFlush(kv::Backend::FlushJob job) {
  flushing_ = true;
  env_.loop->Cancel(std::exchange(flush_timer_, 0));
  last_flush_ = env_.clock->Now();
  env_.disk->Submit(
      env::Lane::kKeysFlush, std::move(job),
      [this, life = generation_](const absl::Status& status) {
        if (life != generation_) return;
        flushing_ = false;
        if (absl::IsResourceExhausted(status)) {
          env_.logger->Write(
              LogLevel::kError, "keys",
              absl::StrCat(status.message(),
                           "; keys wait in memory until there is room"));
        }
        // If the store is not open, it is about to be rebuilt.
        if (phase_ == Phase::kOpen) flushed_ = status;
        for (auto& done : std::exchange(defragments_in_progress_, {})) {
          done(status);
        }
        MaybeScheduleBatch();
      });
}

void ReplicatedKv::OnDurable(raft::LogIndex durable) {
  const bool is_dirty = applied_ > std::max(durable, durable_);
  if (is_dirty && !flushing_) FlushAt(env_.clock->Now() + kFlushAfter);
  if (durable <= durable_) return;
  durable_ = durable;
  retry_ = kRetry;
  node_->replica()->OnReleased();
}

void ReplicatedKv::FlushAt(Instant when) {
  if (flush_timer_ != 0 && flush_at_ <= when) return;
  env_.loop->Cancel(flush_timer_);
  flush_at_ = when;
  flush_timer_ = env_.loop->After(when - env_.clock->Now(), [this] {
    flush_timer_ = 0;
    flush_ = dirty_ = true;
    defragment_ |= space_.IsOverQuota();
    MaybeScheduleBatch();
  });
}

// Log entries are retained until their effects are durable in the local store.
raft::LogIndex ReplicatedKv::Release(raft::LogIndex wanted) {
  const raft::LogIndex since = node_->state().keys_since();
  if (since.value() == 0) return wanted;
  Use();
  const raft::LogIndex has = std::max(durable_, since - 1);
  if (has < wanted) FlushAt(last_flush_ + kFlushEvery);
  MaybeScheduleBatch();
  return std::min(wanted, has);
}

// Schedules reopening the store after the disk was full. Until then, the open
// store keeps serving from memory.
void ReplicatedKv::RetryOpening() {
  was_out_of_space_ = true;
  env_.loop->Cancel(retry_timer_);
  retry_timer_ = env_.loop->After(retry_, [this] {
    retry_timer_ = 0;
    reopen_ = true;
    MaybeScheduleBatch();
  });
  retry_ = std::min(retry_ * 2, kRetryMax);
}

// ---- Leaving the cluster.

void ReplicatedKv::Leave(bool keep, absl::AnyInvocable<void()> closed) {
  ++generation_;
  leases_.Resign();
  compaction_.Reset();
  copies_.Clear();
  fetch_.Stop();
  for (auto& [index, awaited] : std::exchange(awaited_, {})) {
    awaited.done(MakeError(ErrorCode::kTimeout,
                           "this server left the cluster before it knew"));
  }
  for (auto& question : std::exchange(pending_reads_, {})) {
    question->Finish(etcd::MakeError(etcd::Error::kStopped));
  }
  for (auto* waiting : {&defragment_requests_, &defragments_in_progress_}) {
    for (auto& done : std::exchange(*waiting, {})) {
      done(etcd::MakeError(etcd::Error::kStopped));
    }
  }
  backlog_.clear();
  backlog_bytes_ = 0;
  streams_.clear();
  watch_ops_.clear();
  held_.clear();
  flushed_.reset();
  asked_about_.reset();
  busy_ = flushing_ = adopt_ = reopen_ = needs_reset_ = diverged_ = false;
  has_more_work_ = dirty_ = flush_ = false;
  seen_ = last_command_ = fed_ = applied_ = durable_ = {};
  revision_ = kv::kFirstRevision;
  for (env::TimerId* timer : {&retry_timer_, &flush_timer_, &expiry_timer_,
                              &read_timeout_timer_, &transfer_timer_}) {
    env_.loop->Cancel(std::exchange(*timer, 0));
  }
  if (std::exchange(phase_, Phase::kUnused) == Phase::kUnused) return closed();
  CloseKvSnapshots([this, keep,
                    lane = std::exchange(
                        lane_, std::make_shared<KvApplier>(place_, format_)),
                    closed = std::move(closed)]() mutable {
    Close(keep, std::move(lane), std::move(closed));
  });
}

// Runs after all jobs that were already submitted to the two disk lanes.
void ReplicatedKv::Close(bool keep, std::shared_ptr<KvApplier> lane,
                         absl::AnyInvocable<void()> closed) {
  env_.disk->Submit(
      env::Lane::kKeysFlush,
      [place = place_](env::FileSystem& fs) { return place.ClearReceived(fs); },
      [this, keep, lane = std::move(lane),
       closed = std::move(closed)](const absl::Status&) mutable {
        env_.disk->Submit(
            env::Lane::kKeys,
            [place = place_, keep,
             lane = std::move(lane)](env::FileSystem& fs) mutable {
              lane = nullptr;
              absl::Status status = place.Settle(fs);
              if (!status.ok()) return status;
              return keep ? place.MoveRows(fs, place.parent + "/former")
                          : place.ClearRows(fs);
            },
            [closed = std::move(closed)](const absl::Status&) mutable {
              closed();
            });
      });
}

}  // namespace jaco::server
