// The part of ReplicatedKv that schedules batches for KvApplier and handles
// their results.

#include <algorithm>
#include <iterator>
#include <utility>

#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/replicated_kv.h"

namespace jaco::server {

// A removed server also runs batches: it may be added again, and must catch up
// before its own state shows that.
bool ReplicatedKv::CanStartBatch() const {
  const Lifecycle lifecycle = node_->lifecycle();
  const bool has_state =
      lifecycle == Lifecycle::kMember || lifecycle == Lifecycle::kRemoved;
  return !busy_ && phase_ != Phase::kUnused && has_state;
}

// All work that arrives in one iteration of the event loop shares one batch.
void ReplicatedKv::MaybeScheduleBatch() {
  if (!CanStartBatch()) return;
  // After a restart, the node may already have applied everything, in which
  // case no state change triggers a scan.
  Scan();
  ReleaseHeld();
  if (auto opening = OpeningBatch()) return Submit(*std::move(opening));
  if (!HasWork() || std::exchange(batch_posted_, true)) return;
  env_.loop->Post([this] {
    batch_posted_ = false;
    if (CanStartBatch() && HasWork()) Submit(NextBatch());
  });
}

// Returns a batch that opens the store, if one is due. No flush may be using
// the store at that time.
std::optional<ApplyBatch> ReplicatedKv::OpeningBatch() {
  const bool due =
      (phase_ == Phase::kClosed && retry_timer_ == 0) || adopt_ || reopen_;
  if (!due || flushing_ || flushed_.has_value()) return std::nullopt;
  ApplyBatch turn;
  turn.history = History();
  turn.opening = adopt_         ? ApplyBatch::Opening::kAdopt
                 : needs_reset_ ? ApplyBatch::Opening::kReset
                                : ApplyBatch::Opening::kOpen;
  turn.diverged = std::exchange(diverged_, false);
  ++openings_;
  return turn;
}

bool ReplicatedKv::HasWork() const {
  if (phase_ != Phase::kOpen) return false;
  const bool feeds = fed_ < last_command_ && !LacksRows();
  return feeds || has_more_work_ || dirty_ || flushed_.has_value();
}

ApplyBatch ReplicatedKv::NextBatch() {
  ApplyBatch turn;
  if (!has_history_) turn.history = History();
  has_history_ = !turn.history.empty() || has_history_;
  Feed(&turn);
  turn.questions = std::exchange(pending_reads_, {});
  turn.orders = std::exchange(watch_ops_, {});
  turn.flushed = std::exchange(flushed_, std::nullopt);
  turn.flush = std::exchange(flush_, false);
  turn.notify_progress = std::exchange(notify_progress_, false);
  turn.defragment = std::exchange(defragment_, false);
  dirty_ = false;
  return turn;
}

void ReplicatedKv::Submit(ApplyBatch turn) {
  busy_ = true;
  if (turn.opening == ApplyBatch::Opening::kNo) {
    if (const auto status = lane_->RunIfBrief(turn))
      return OnBatchDone(turn, *status);
  }
  auto shared = std::make_shared<ApplyBatch>(std::move(turn));
  if (shared->opening == ApplyBatch::Opening::kNo) return Run(shared);
  CloseKvSnapshots([this, life = generation_, shared] {
    if (life == generation_) Run(shared);
  });
}

void ReplicatedKv::Run(const std::shared_ptr<ApplyBatch>& turn) {
  env_.disk->Submit(
      env::Lane::kKeys,
      [lane = lane_, turn](env::FileSystem& fs) {
        return lane->Run(fs, *turn);
      },
      [this, life = generation_, turn](const absl::Status& status) {
        if (life == generation_) OnBatchDone(*turn, status);
      });
}

void ReplicatedKv::OnBatchDone(ApplyBatch& turn, const absl::Status& status) {
  // Leave `busy_` set, because the applier is unusable after an error.
  if (!status.ok()) return node_->replica()->Fail(status);
  const bool opens = turn.opening != ApplyBatch::Opening::kNo;
  if (opens) adopt_ = reopen_ = needs_reset_ = false;
  if (!turn.damage.ok() && !StartOver(turn.damage)) return;
  if (!turn.note.empty()) {
    env_.logger->Write(LogLevel::kError, "keys", turn.note);
  }
  if (opens && turn.damage.ok()) {
    OnOpened(turn);
    HandOut(turn);
  } else if (phase_ == Phase::kOpen) {
    OnWorked(turn);
  } else {  // The rows are damaged: nothing but the answers counts.
    TakeBack(turn);
    HandOut(turn);
  }
  // Clear `busy_` only now. A read's result may be a snapshot, which must be
  // registered so that it is closed before the store is reopened.
  busy_ = false;
  MaybeScheduleBatch();
}

void ReplicatedKv::OnOpened(const ApplyBatch& turn) {
  phase_ = turn.has_rows ? Phase::kOpen : Phase::kClosed;
  if (!turn.opened) return RetryOpening();
  // Retry the flush that failed, because there may be disk space now.
  flush_ |= std::exchange(was_out_of_space_, false);
  has_history_ = false;
  fed_ = turn.applied;
  SetApplied(turn.applied);
  durable_ = std::min(durable_, turn.durable);
  revision_ = std::max(revision_, turn.revision);
  compaction_.OnRows(revision_, turn.compacted);
  space_.SetSize(turn.bytes);
  dirty_ = true;
  OnDurable(turn.durable);
  FetchMissing();
}

void ReplicatedKv::OnWorked(ApplyBatch& turn) {
  SetApplied(turn.applied);
  revision_ = std::max(revision_, turn.revision);
  compaction_.OnRows(revision_, turn.compacted);
  has_more_work_ = turn.has_more_work;
  watchers_ = turn.watchers;
  compacted_ = turn.compacted;
  TakeBack(turn);
  space_.SetSize(turn.bytes);
  if (turn.lacks_room) space_.RaiseAlarm();
  if (turn.defragments)
    defragments_in_progress_ = std::exchange(defragment_requests_, {});
  if (turn.flush_job != nullptr) StartFlush(std::move(turn.flush_job));
  if (turn.broken && retry_timer_ == 0 && !reopen_) RetryOpening();
  OnDurable(turn.durable);
  HandOut(turn);
  leases_.OnMachine(Reached());
}

// Requeues the batch's unfinished reads ahead of newer reads.
void ReplicatedKv::TakeBack(ApplyBatch& turn) {
  std::move(pending_reads_.begin(), pending_reads_.end(),
            std::back_inserter(turn.questions));
  pending_reads_ = std::move(turn.questions);
}

// Reports lease changes first, before the responses that clients act on.
void ReplicatedKv::HandOut(ApplyBatch& turn) {
  for (const kv::GrantedLease& lease : turn.leases) leases_.OnChange(lease);
  for (auto& [index, reply] : turn.verdicts) {
    auto node = awaited_.extract(index);
    if (node.empty()) continue;
    node.mapped().done(
        Applied{index, fsm::ApplyResult{.reply = std::move(reply)}});
  }
  for (auto& [stream, response] : turn.responses) {
    Deliver(stream, std::move(response));
  }
  for (auto& question : turn.answered) question->Finish(absl::OkStatus());
  for (auto& question : turn.failed) {
    question->Finish(etcd::MakeError(etcd::Error::kTimeoutAppliedIndex));
  }
}

}  // namespace jaco::server
