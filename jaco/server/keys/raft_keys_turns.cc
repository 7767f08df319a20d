// RaftKeys' part in turns: when the machine gets one, and what comes of it.

#include <algorithm>
#include <iterator>
#include <utility>

#include "jaco/etcd/error.h"
#include "jaco/server/keys/raft_keys.h"

namespace jaco::server {

// A server that was removed may be taken back, and has to catch up before its
// state says so.
bool RaftKeys::MayTakeTurn() const {
  const Lifecycle lifecycle = node_->lifecycle();
  const bool has_state =
      lifecycle == Lifecycle::kMember || lifecycle == Lifecycle::kRemoved;
  return !busy_ && phase_ != Phase::kUnused && has_state;
}

// All that comes in this turn of the loop shares a turn of the keys.
void RaftKeys::Go() {
  if (!MayTakeTurn()) return;
  // A restart may have applied everything already: then no change comes.
  Scan();
  ReleaseHeld();
  if (auto opening = OpeningTurn()) return Submit(*std::move(opening));
  if (!HasWork() || std::exchange(turn_posted_, true)) return;
  env_.loop->Post([this] {
    turn_posted_ = false;
    if (MayTakeTurn() && HasWork()) Submit(NextTurn());
  });
}

// Nothing else may be at the rows then.
std::optional<KeyTurn> RaftKeys::OpeningTurn() {
  const bool due =
      (phase_ == Phase::kClosed && retry_timer_ == 0) || adopt_ || reopen_;
  if (!due || flushing_ || flushed_.has_value()) return std::nullopt;
  KeyTurn turn;
  turn.history = History();
  turn.opening = adopt_  ? KeyTurn::Opening::kAdopt
                 : anew_ ? KeyTurn::Opening::kAnew
                         : KeyTurn::Opening::kOpen;
  return turn;
}

bool RaftKeys::HasWork() const {
  if (phase_ != Phase::kOpen) return false;
  const bool feeds = fed_ < last_command_ && !LacksRows();
  return feeds || goes_on_ || news_ || flushed_.has_value();
}

KeyTurn RaftKeys::NextTurn() {
  KeyTurn turn;
  if (!has_history_) turn.history = History();
  has_history_ = !turn.history.empty() || has_history_;
  Feed(&turn);
  turn.questions = std::exchange(questions_, {});
  turn.orders = std::exchange(orders_, {});
  turn.flushed = std::exchange(flushed_, std::nullopt);
  turn.flush = std::exchange(flush_, false);
  turn.notify_progress = std::exchange(notify_progress_, false);
  turn.tidy_up = std::exchange(tidy_up_, false);
  news_ = false;
  return turn;
}

void RaftKeys::Submit(KeyTurn turn) {
  busy_ = true;
  if (turn.opening == KeyTurn::Opening::kNo) {
    if (const auto status = lane_->RunIfBrief(turn))
      return OnTurn(turn, *status);
  }
  auto shared = std::make_shared<KeyTurn>(std::move(turn));
  if (shared->opening == KeyTurn::Opening::kNo) return Run(shared);
  EndCopies([this, life = life_, shared] {
    if (life == life_) Run(shared);
  });
}

void RaftKeys::Run(const std::shared_ptr<KeyTurn>& turn) {
  env_.disk->Submit(
      env::Lane::kKeys,
      [lane = lane_, turn](env::FileSystem& fs) {
        return lane->Run(fs, *turn);
      },
      [this, life = life_, turn](const absl::Status& status) {
        if (life == life_) OnTurn(*turn, status);
      });
}

void RaftKeys::OnTurn(KeyTurn& turn, const absl::Status& status) {
  // The lane stays busy: it is of no more use.
  if (!status.ok()) return node_->replica()->Fail(status);
  const bool opens = turn.opening != KeyTurn::Opening::kNo;
  if (opens) adopt_ = reopen_ = anew_ = false;
  if (!turn.damage.ok() && !BeginAnew(turn.damage)) return;
  if (!turn.note.empty()) {
    env_.logger->Write(LogLevel::kError, "keys", turn.note);
  }
  if (opens && turn.damage.ok()) {
    OnOpened(turn);
  } else if (phase_ == Phase::kOpen) {
    OnWorked(turn);
  } else {  // The rows are damaged: nothing but the answers counts.
    TakeBack(turn);
    HandOut(turn);
  }
  // The lane is free no sooner: an answer may be a copy, which has to end
  // before an Opening.
  busy_ = false;
  Go();
}

void RaftKeys::OnOpened(const KeyTurn& turn) {
  phase_ = turn.has_rows ? Phase::kOpen : Phase::kClosed;
  if (!turn.opened) return RetryOpening();
  // There may be room now for what had none.
  flush_ |= std::exchange(lacked_room_, false);
  has_history_ = false;
  fed_ = turn.applied;
  SetApplied(turn.applied);
  durable_ = std::min(durable_, turn.durable);
  revision_ = std::max(revision_, turn.revision);
  compaction_.OnRows(revision_, turn.compacted);
  space_.SetSize(turn.bytes);
  news_ = true;
  OnDurable(turn.durable);
  FetchMissing();
}

void RaftKeys::OnWorked(KeyTurn& turn) {
  SetApplied(turn.applied);
  revision_ = std::max(revision_, turn.revision);
  compaction_.OnRows(revision_, turn.compacted);
  goes_on_ = turn.goes_on;
  watchers_ = turn.watchers;
  compacted_ = turn.compacted;
  TakeBack(turn);
  space_.SetSize(turn.bytes);
  if (turn.lacks_room) space_.RaiseAlarm();
  if (turn.tidies_up) tidying_ = std::exchange(want_tidy_, {});
  if (turn.flush_job != nullptr) StartFlush(std::move(turn.flush_job));
  if (turn.broken && retry_timer_ == 0 && !reopen_) RetryOpening();
  OnDurable(turn.durable);
  HandOut(turn);
  leases_.OnMachine(Reached());
}

// Questions that were not answered stay first.
void RaftKeys::TakeBack(KeyTurn& turn) {
  std::move(questions_.begin(), questions_.end(),
            std::back_inserter(turn.questions));
  questions_ = std::move(turn.questions);
}

// Changes of leases come before the answers that clients act on.
void RaftKeys::HandOut(KeyTurn& turn) {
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
