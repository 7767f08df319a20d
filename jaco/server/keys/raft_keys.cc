#include "jaco/server/keys/raft_keys.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/etcd/error.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/kept_disk_rows.h"
#include "jaco/kv/kept_memory_rows.h"

namespace jaco::server {
namespace {

kv::RowsFormat FormatOf(const ServerOptions& options) {
  return options.use_rocksdb ? kv::KeepOnDisk(options.keys)
                             : kv::KeepInMemory(options.store.flush_entries);
}

}  // namespace

RaftKeys::RaftKeys(Node* node)
    : node_(node),
      env_(node->env()),
      place_{node->options().data_dir},
      format_(FormatOf(node->options())),
      lane_(std::make_shared<KeyLane>(place_, format_)),
      space_(node),
      leases_(env_, node->options().raft.election_timeout, LeaseHooks()),
      compaction_(env_, CompactionHooks()),
      copies_(
          env_,
          [this](raft::LogIndex least, RowsCopies::Made made) {
            MakeCopy(least, std::move(made));
          },
          [this](const absl::Status& s) { OnUnreadableCopy(s); }),
      fetch_(env_, place_, format_, FetchHooks()) {
  node_->Pair(this);
  node_->WatchState([this] { OnStateChange(); });
}

RaftKeys::~RaftKeys() {
  for (env::TimerId timer :
       {retry_timer_, flush_timer_, expiry_timer_, patience_timer_,
        progress_timer_, hand_over_timer_}) {
    env_.loop->Cancel(timer);
  }
}

// ---- The log.

void RaftKeys::OnStateChange() {
  if (node_->state().keys_since().value() != 0) Use();
  Scan();
  NoteReplayed();
  leases_.OnApplied();
  leases_.OnMachine(Reached());
  FetchMissing();
  Go();
}

void RaftKeys::Use() {
  if (phase_ == Phase::kUnused) phase_ = Phase::kClosed;
}

void RaftKeys::Scan() {
  const raft::Raft& raft = *node_->raft();
  const raft::LogIndex start = raft.log().start().index;
  if (seen_ < start) {
    seen_ = start;
    // There were commands up to there, which the rows may lack.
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

std::string RaftKeys::History() const {
  const raft::LogIndex since = node_->state().keys_since();
  if (since.value() == 0) return "";
  return HistoryOf(node_->state().cluster()->id(), since);
}

void RaftKeys::SetApplied(raft::LogIndex applied) {
  applied_ = applied;
  while (!backlog_.empty() && backlog_.front().first <= applied) {
    backlog_bytes_ -= backlog_.front().second;
    backlog_.pop_front();
  }
}

// As far as the machine has all commands.
raft::LogIndex RaftKeys::Reached() const {
  return applied_ >= last_command_ ? std::max(applied_, seen_) : applied_;
}

void RaftKeys::Feed(KeyTurn* turn) {
  const raft::Log& log = node_->raft()->log();
  if (fed_ < log.start().index) {
    if (LacksRows()) return;
    fed_ = log.start().index;
  }
  if (fed_ < seen_)
    turn->entries.reserve(std::min<size_t>(seen_ - fed_, kTurnEntriesMax));
  size_t bytes = 0;
  while (fed_ < seen_ && turn->entries.size() < kTurnEntriesMax &&
         bytes < kTurnBytesMax) {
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

absl::Status RaftKeys::Admit(absl::string_view command) {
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
  // There may be more by now.
  if (!room.ok()) news_ = true;
  return room;
}

void RaftKeys::Await(raft::LogIndex index, ProposeDone done) {
  awaited_[index] = {env_.clock->Now() + kPatience, std::move(done)};
  ArmExpiry();
}

void RaftKeys::ArmExpiry() {
  if (expiry_timer_ != 0 || awaited_.empty()) return;
  expiry_timer_ =
      env_.loop->After(awaited_.begin()->second.deadline - env_.clock->Now(),
                       [this] { ExpireAwaited(); });
}

void RaftKeys::ExpireAwaited() {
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

// The log may have nothing of what rows lack, and nobody who has it may answer.
void RaftKeys::ArmPatience() {
  if (patience_timer_ != 0) return;
  patience_timer_ = env_.loop->After(kRetry, [this] {
    patience_timer_ = 0;
    GiveUpQuestions();
  });
}

// Questions that the lane has at this moment come back from it.
void RaftKeys::GiveUpQuestions() {
  const auto waits = [this, now = env_.clock->Now()](const auto& question) {
    return question->deadline > now ||
           (question->applied <= applied_ && question->durable <= durable_);
  };
  const auto late =
      std::stable_partition(questions_.begin(), questions_.end(), waits);
  std::vector<std::unique_ptr<KeyQuestion>> given_up(
      std::make_move_iterator(late), std::make_move_iterator(questions_.end()));
  questions_.erase(late, questions_.end());
  if (busy_ || !questions_.empty()) ArmPatience();
  for (auto& question : given_up) {
    question->Finish(etcd::MakeError(etcd::Error::kTimeoutAppliedIndex));
  }
}

// ---- Durability.

void RaftKeys::StartFlush(kv::KeptRows::FlushJob job) {
  flushing_ = true;
  env_.loop->Cancel(std::exchange(flush_timer_, 0));
  last_flush_ = env_.clock->Now();
  env_.disk->Submit(
      env::Lane::kKeysFlush, std::move(job),
      [this, life = life_](const absl::Status& status) {
        if (life != life_) return;
        flushing_ = false;
        if (absl::IsResourceExhausted(status)) {
          env_.logger->Write(
              LogLevel::kError, "keys",
              absl::StrCat(status.message(),
                           "; keys wait in memory until there is room"));
        }
        // Otherwise the rows are to be made anew.
        if (phase_ == Phase::kOpen) flushed_ = status;
        for (auto& done : std::exchange(tidying_, {})) {
          done(status);
        }
        Go();
      });
}

void RaftKeys::OnDurable(raft::LogIndex durable) {
  const bool is_dirty = applied_ > std::max(durable, durable_);
  if (is_dirty && !flushing_) FlushAt(env_.clock->Now() + kFlushAfter);
  if (durable <= durable_) return;
  durable_ = durable;
  retry_ = kRetry;
  node_->replica()->OnReleased();
}

void RaftKeys::FlushAt(Instant when) {
  if (flush_timer_ != 0 && flush_at_ <= when) return;
  env_.loop->Cancel(flush_timer_);
  flush_at_ = when;
  flush_timer_ = env_.loop->After(when - env_.clock->Now(), [this] {
    flush_timer_ = 0;
    flush_ = news_ = true;
    tidy_up_ |= space_.IsOverQuota();
    Go();
  });
}

// The log stays as long as it holds what is not durable here.
raft::LogIndex RaftKeys::Release(raft::LogIndex wanted) {
  const raft::LogIndex since = node_->state().keys_since();
  if (since.value() == 0) return wanted;
  Use();
  const raft::LogIndex has = std::max(durable_, since - 1);
  if (has < wanted) FlushAt(last_flush_ + kFlushEvery);
  Go();
  return std::min(wanted, has);
}

// Where there was no room. What is in memory goes on to answer meanwhile.
void RaftKeys::RetryOpening() {
  lacked_room_ = true;
  env_.loop->Cancel(retry_timer_);
  retry_timer_ = env_.loop->After(retry_, [this] {
    retry_timer_ = 0;
    reopen_ = true;
    Go();
  });
  retry_ = std::min(retry_ * 2, kRetryMax);
}

// ---- The end.

void RaftKeys::Leave(bool keep, absl::AnyInvocable<void()> closed) {
  ++life_;
  leases_.Resign();
  compaction_.Reset();
  copies_.Clear();
  fetch_.Stop();
  for (auto& [index, awaited] : std::exchange(awaited_, {})) {
    awaited.done(MakeError(ErrorCode::kTimeout,
                           "this server left the cluster before it knew"));
  }
  for (auto& question : std::exchange(questions_, {})) {
    question->Finish(etcd::MakeError(etcd::Error::kStopped));
  }
  for (auto* waiting : {&want_tidy_, &tidying_}) {
    for (auto& done : std::exchange(*waiting, {})) {
      done(etcd::MakeError(etcd::Error::kStopped));
    }
  }
  backlog_.clear();
  backlog_bytes_ = 0;
  streams_.clear();
  orders_.clear();
  held_.clear();
  flushed_.reset();
  asked_about_.reset();
  busy_ = flushing_ = adopt_ = reopen_ = anew_ = false;
  goes_on_ = news_ = flush_ = false;
  seen_ = last_command_ = fed_ = applied_ = durable_ = {};
  revision_ = kv::kFirstRevision;
  for (env::TimerId* timer : {&retry_timer_, &flush_timer_, &expiry_timer_,
                              &patience_timer_, &hand_over_timer_}) {
    env_.loop->Cancel(std::exchange(*timer, 0));
  }
  if (std::exchange(phase_, Phase::kUnused) == Phase::kUnused) return closed();
  EndCopies(
      [this, keep,
       lane = std::exchange(lane_, std::make_shared<KeyLane>(place_, format_)),
       closed = std::move(closed)]() mutable {
        Close(keep, std::move(lane), std::move(closed));
      });
}

// Behind what was submitted to both lanes.
void RaftKeys::Close(bool keep, std::shared_ptr<KeyLane> lane,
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
