#include "jaco/kv/service/apply/local_store.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/base/rare.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/service/pending_read.h"
#include "jaco/kv/service/store_levels.h"

namespace jaco::server {

LocalStore::LocalStore(Node* node, kv::BackendFactory factory,
                       SpaceGuard* space, Hooks hooks)
    : node_(node),
      env_(node->env()),
      dir_{node->options().data_dir},
      factory_(std::move(factory)),
      space_(space),
      hooks_(std::move(hooks)),
      applier_(std::make_shared<KvApplier>(dir_, factory_)),
      lifecycle_(env_.loop, [this] { MaybeScheduleBatch(); }),
      cursor_(node),
      writes_(env_),
      reads_(env_, ReadHooks()),
      watches_(env_.loop, [this] { MaybeScheduleBatch(); }),
      flushes_(env_, FlushHooks()),
      reclaimer_(env_.loop, factory_.free_bytes_to_open / 8,
                 [this](env::Task done) { Reclaim(std::move(done)); }) {
  space_->SetDiskReserve(KvApplier::DiskReserve(factory_));
}

ReadQueue::Hooks LocalStore::ReadHooks() {
  return {
      .check_serving = [this] { return node_->CheckServing(); },
      .read_index =
          [this](ReadQueue::ReadIndexDone done) {
            node_->Read([this, done = std::move(done)](
                            const absl::Status& status) mutable {
              if (!status.ok()) return done(status);
              // Health checks take a read as proof that writes work too.
              const absl::Status quorum = node_->replica()->CheckMemberQuorum();
              if (!quorum.ok()) return done(quorum);
              cursor_.Scan();
              done(cursor_.last_command());
            });
          },
      .progress =
          [this] {
            return ReadQueue::Progress{cursor_.applied(), durable_,
                                       batch_running_};
          },
      .schedule =
          [this] {
            Use();
            MarkDirty();
            MaybeScheduleBatch();
          },
  };
}

FlushScheduler::Hooks LocalStore::FlushHooks() {
  return {
      .is_open = [this] { return lifecycle_.is_open(); },
      .needs_space = [this] { return MayDefragmentForSpace(); },
      .schedule = [this] { MaybeScheduleBatch(); },
  };
}

// A defragmentation may rewrite the whole store. Without a new compaction, it
// can only free what an export or a failure has kept from the last one.
bool LocalStore::MayDefragmentForSpace() {
  constexpr Duration kRepeatAfter = Seconds(600);
  const Instant now = env_.clock->Now();
  if (!space_->IsFull() ||
      (compacted_ == defragmented_for_ && now < repeat_defragment_))
    return false;
  defragmented_for_ = compacted_;
  repeat_defragment_ = now + kRepeatAfter;
  return true;
}

void LocalStore::Reclaim(env::Task done) {
  if (!lifecycle_.is_open()) return done();
  JACO_RARE("kv: space is reclaimed without a request");
  flushes_.Defragment(
      [done = std::move(done)](const absl::Status&) mutable { done(); },
      /*is_awaited=*/reclaimer_.need() == SpaceReclaimer::Need::kUrgent);
}

// ---- Starting batches.

// All work that arrives in one iteration of the event loop shares one batch.
void LocalStore::MaybeScheduleBatch() {
  if (!CanStartBatch()) return;
  // Scan here as well as on state changes. After a restart, the node may
  // already have applied every entry, so no state change would trigger a scan.
  cursor_.Scan();
  if (cursor_.HasReplayed()) watches_.ReleaseHeld();
  if (lifecycle_.NeedsOpening() && flushes_.IsIdle()) return StartOpening();
  if (!HasWork() || std::exchange(batch_posted_, true)) return;
  env_.loop->Post([this] {
    batch_posted_ = false;
    if (CanStartBatch() && HasWork()) StartBatch();
  });
}

void LocalStore::SetUnsentBytes(int64_t bytes) {
  const bool has_fallen = bytes < std::exchange(unsent_bytes_, bytes);
  if (!has_fallen || !waits_for_memory_) return;
  MarkDirty();
  MaybeScheduleBatch();
}

// A server that was removed from the cluster also runs batches. If it is added
// again, it must catch up before its local state shows that it is a member.
bool LocalStore::CanStartBatch() const {
  const Lifecycle server = node_->lifecycle();
  const bool has_state =
      server == Lifecycle::kMember || server == Lifecycle::kRemoved;
  return !batch_running_ && lifecycle_.is_used() && has_state;
}

bool LocalStore::HasWork() const {
  return lifecycle_.is_open() && (dirty_ || cursor_.HasWork() ||
                                  watches_.HasWork() || flushes_.HasWork());
}

std::string LocalStore::HistoryId() const {
  const raft::LogIndex since = node_->state().keys_since();
  if (since.value() == 0) return "";
  return HistoryOf(node_->state().cluster()->id(), since);
}

void LocalStore::StartOpening() {
  JACO_CHECK(!batch_running_ && flushes_.IsIdle());
  batch_running_ = true;
  auto batch = std::make_shared<ApplyBatch>(lifecycle_.BeginOpening());
  batch->history = HistoryId();
  if (IsOnlyCopy()) batch->applied_min = node_->raft()->log().start().index;
  hooks_.close_snapshots([this, generation = generation_, batch] {
    if (generation == generation_) RunOnDiskLane(batch);
  });
}

void LocalStore::StartBatch() {
  JACO_CHECK(!batch_running_ && lifecycle_.is_open());
  batch_running_ = true;
  dirty_ = false;
  ApplyBatch batch;
  if (!history_sent_) {
    batch.history = HistoryId();
    history_sent_ = !batch.history.empty();
  }
  batch.unsent_bytes = unsent_bytes_;
  batch.may_separate_values =
      node_->state().feature_level() >= kSeparateValuesLevel;
  cursor_.Feed(writes_, batch);
  reads_.Feed(batch);
  watches_.Feed(batch);
  flushes_.Feed(batch);
  if (const auto status = applier_->RunIfBrief(batch)) {
    return OnBatchDone(batch, *status);
  }
  RunOnDiskLane(std::make_shared<ApplyBatch>(std::move(batch)));
}

void LocalStore::RunOnDiskLane(const std::shared_ptr<ApplyBatch>& batch) {
  env_.disk->Submit(
      env::Lane::kKeys,
      [applier = applier_, batch](env::FileSystem& fs) {
        return applier->Run(fs, *batch);
      },
      [this, generation = generation_, batch](const absl::Status& status) {
        if (generation != generation_) return ReadQueue::Abort(*batch);
        OnBatchDone(*batch, status);
      });
}

// ---- Finishing batches.

void LocalStore::OnBatchDone(ApplyBatch& batch, const absl::Status& status) {
  JACO_CHECK(batch_running_);
  // Leave `batch_running_` set, because the applier is unusable after an error.
  if (!status.ok()) return node_->replica()->Fail(status);
  if (!batch.note.empty()) {
    env_.logger->Write(LogLevel::kError, "keys", batch.note);
  }
  const bool opens = batch.opening != ApplyBatch::Opening::kNo;
  if (opens) {
    lifecycle_.EndOpening(batch);
    cannot_flush_ |= !batch.opened && batch.damage.ok();
  }
  if (!batch.damage.ok()) {
    if (!SetAside(batch.damage, /*diverged=*/false)) return;
    if (!opens) hooks_.unreadable(batch.damage);
  }
  reads_.Requeue(batch);
  // If the store has been set aside, only the batch's responses are valid.
  const bool has_applied = !opens && lifecycle_.is_open();
  if (batch.opened) OnOpened(batch);
  if (has_applied) OnApplied(batch);
  Deliver(batch);
  if (has_applied) hooks_.applied(cursor_.Reached());
  // Allow the next batch only after the results are delivered. That batch may
  // reopen the store, and a snapshot that a read returned must be registered by
  // then so that it gets closed first.
  batch_running_ = false;
  if (!batch.read_error.ok()) hooks_.unreadable(batch.read_error);
  MaybeScheduleBatch();
}

void LocalStore::OnOpened(const ApplyBatch& batch) {
  // Retry the flush that failed, because there may be disk space now.
  if (lifecycle_.TakeDiskWasFull()) flushes_.FlushNow();
  if (batch.applied >= cursor_.last_command()) cannot_flush_ = false;
  history_sent_ = false;
  unconfirmed_ = batch.unconfirmed;
  dirty_ = true;
  cursor_.Seek(batch.applied);
  durable_ = std::min(durable_, batch.durable);
  revision_ = std::max(revision_, batch.revision);
  hooks_.revisions(revision_, batch.compacted);
  OnSize(batch);
  OnDurable(batch.durable);
  if (node_->options().use_rocksdb && batch.revision > kv::kFirstRevision) {
    LoadIndex();
  }
  hooks_.opened();
}

// Runs as a read, so that it takes turns with commands and other reads. The
// store works without the index, so after an error a scrub decides what to do.
void LocalStore::LoadIndex() {
  reads_.Enqueue(MakePendingRead<std::string>(
      [](ReadContext store,
         int64_t rows_max) -> absl::StatusOr<std::optional<std::string>> {
        const absl::StatusOr<bool> done = store.backend.LoadIndex(rows_max);
        if (done.ok() && !*done) return std::nullopt;
        return std::string(done.status().message());
      },
      [this](const absl::StatusOr<std::string>& error) {
        if (!error.ok() || error->empty()) return;
        env_.logger->Write(
            LogLevel::kWarning, "keys",
            absl::StrCat(
                "cannot index the keys, so counts and paged reads are slow "
                "until the store is repaired or the server restarts: ",
                *error));
        hooks_.suspect(absl::DataLossError(*error));
      }));
}

void LocalStore::OnApplied(ApplyBatch& batch) {
  waits_for_memory_ = batch.waits_for_memory;
  dirty_ |= batch.has_more_work ||
            (waits_for_memory_ && unsent_bytes_ < batch.unsent_bytes);
  cursor_.SetApplied(batch.applied);
  revision_ = std::max(revision_, batch.revision);
  // Only a flush finds out how much a compaction has freed.
  if (batch.compacted > std::exchange(compacted_, batch.compacted) &&
      (lacks_disk_ || space_->IsFull())) {
    flushes_.FlushSoon();
  }
  watchers_ = batch.watchers;
  peak_replaced_bytes_ = batch.peak_replaced_bytes;
  if (batch.following && (!following_ || batch.import_state != import_state_)) {
    import_state_ = batch.import_state;
    last_import_step_ = env_.clock->Now();
  }
  following_ = batch.following;
  has_partial_revision_ = batch.has_partial_revision;
  if (batch.flushed.has_value()) cannot_flush_ = batch.broken;
  watches_.SetRevision(revision_);
  hooks_.revisions(revision_, compacted_);
  OnSize(batch);
  if (batch.lacks_space) space_->OnLowDisk();
  flushes_.StartJob(batch);
  if (batch.broken) lifecycle_.OnFlushFailed();
  OnDurable(batch.durable);
}

void LocalStore::OnSize(const ApplyBatch& batch) {
  if (batch.flushed.has_value()) lacks_disk_ = batch.lacks_space;
  space_->SetSize(batch.bytes, batch.garbage_bytes);
  reclaimer_.Update({.bytes = batch.bytes,
                     .garbage_bytes = batch.garbage_bytes,
                     .quota_bytes = space_->quota_bytes(),
                     .lacks_disk = lacks_disk_});
}

void LocalStore::OnDurable(raft::LogIndex durable) {
  if (cursor_.applied() > std::max(durable, durable_)) {
    flushes_.FlushEventually();
  }
  if (durable <= durable_) return;
  durable_ = durable;
  lifecycle_.OnDurable();
  node_->replica()->OnReleased();
}

// Reports lease changes first, before the responses that clients act on.
void LocalStore::Deliver(ApplyBatch& batch) {
  for (const auto& lease : batch.leases) hooks_.lease_changed(lease);
  for (WriteResults& results : batch.results) {
    writes_.Complete(std::move(results));
  }
  for (auto& [stream, response] : batch.responses) {
    FillHeader(response.mutable_header());
    watches_.Deliver(stream, std::move(response));
  }
  ReadQueue::Deliver(batch);
}

void LocalStore::FillHeader(etcdserverpb::ResponseHeader* header) const {
  if (header->revision() == 0) header->set_revision(revision_);
  const raft::Raft* raft = node_->raft();
  if (raft == nullptr) return;
  header->set_member_id(raft->id().value());
  header->set_raft_term(raft->term().value());
  const std::optional<fsm::Cluster>& cluster = node_->state().cluster();
  if (cluster.has_value()) header->set_cluster_id(Murmur3(cluster->id()).low);
}

// Log entries are retained until their effects are durable in the store.
raft::LogIndex LocalStore::Release(raft::LogIndex wanted) {
  const raft::LogIndex since = node_->state().keys_since();
  if (since.value() == 0) return wanted;
  Use();
  const raft::LogIndex allowed = std::max(durable_, since - 1);
  if (allowed < wanted) flushes_.FlushSoon();
  MaybeScheduleBatch();
  return std::min(wanted, allowed);
}

// ---- Replacing and closing the store.

void LocalStore::InstallSnapshot(raft::LogIndex applied) {
  lifecycle_.SetHasSnapshot(applied > cursor_.applied());
  MaybeScheduleBatch();
}

// The lane runs this before the installation of any later snapshot. If it
// fails, the download only has to be confirmed again after a restart.
void LocalStore::ConfirmDownload() {
  if (!std::exchange(unconfirmed_, false)) return;
  env_.disk->Submit(
      env::Lane::kKeys,
      [dir = dir_](env::FileSystem& fs) {
        return dir.SetUnconfirmed(fs, false);
      },
      [](const absl::Status&) {});
}

bool LocalStore::IsOnlyCopy() const {
  // The entries that a corrupt log has lost may have added members.
  if (node_->raft()->repairing()) return false;
  return !cursor_.HasAllCommands() && OtherMembersOf(*node_->raft()).empty();
}

bool LocalStore::SetAside(const absl::Status& reason, bool diverged) {
  if (IsOnlyCopy()) {
    node_->replica()->Fail(absl::DataLossError(
        absl::StrCat(reason.message(),
                     "; there is no other server to fetch the keys from")));
    return false;
  }
  env_.logger->Write(
      LogLevel::kError, "keys",
      absl::StrCat(reason.message(), "; the key store was reset"));
  lifecycle_.OnCorrupt();
  flushes_.DiscardResult();
  cursor_.SetApplied({});
  durable_ = {};  // Prevents log compaction until the store has been rebuilt.
  if (diverged) {
    lifecycle_.OnDiverged();
    // Reset the revision, because the rebuilt store may be at a lower revision
    // than the diverged store.
    revision_ = kv::kFirstRevision;
  }
  return true;
}

void LocalStore::Leave(bool keep, absl::AnyInvocable<void()> closed) {
  ++generation_;
  writes_.Reset();
  reads_.Reset();
  flushes_.Reset();
  reclaimer_.Update({});
  watches_.Reset();
  cursor_.Reset();
  batch_running_ = dirty_ = following_ = false;
  has_partial_revision_ = cannot_flush_ = unconfirmed_ = false;
  durable_ = {};
  revision_ = kv::kFirstRevision;
  const bool was_used = lifecycle_.is_used();
  lifecycle_.Reset();
  if (!was_used) return closed();
  auto applier =
      std::exchange(applier_, std::make_shared<KvApplier>(dir_, factory_));
  hooks_.close_snapshots([this, keep, applier = std::move(applier),
                          closed = std::move(closed)]() mutable {
    Close(keep, std::move(applier), std::move(closed));
  });
}

// Runs after all jobs that were already submitted to the two disk lanes.
void LocalStore::Close(bool keep, std::shared_ptr<KvApplier> applier,
                       absl::AnyInvocable<void()> closed) {
  env_.disk->Submit(
      env::Lane::kKeysFlush,
      [dir = dir_](env::FileSystem& fs) { return dir.ClearReceived(fs); },
      [this, keep, applier = std::move(applier),
       closed = std::move(closed)](const absl::Status&) mutable {
        env_.disk->Submit(
            env::Lane::kKeys,
            [dir = dir_, keep,
             applier = std::move(applier)](env::FileSystem& fs) mutable {
              applier = nullptr;
              absl::Status status = dir.Settle(fs);
              if (!status.ok()) return status;
              status = keep ? dir.MoveRows(fs, dir.parent + "/former")
                            : dir.ClearRows(fs);
              return status.ok() ? dir.SetUnconfirmed(fs, false) : status;
            },
            [closed = std::move(closed)](const absl::Status&) mutable {
              closed();
            });
      });
}

std::vector<raft::NodeId> OtherMembersOf(const raft::Raft& raft) {
  std::vector<raft::NodeId> members = raft.configuration().Members();
  std::erase(members, raft.id());
  return members;
}

}  // namespace jaco::server
