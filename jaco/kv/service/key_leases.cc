#include "jaco/kv/service/key_leases.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>
#include <vector>

#include "jaco/base/rare.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/batch_keys.h"

namespace jaco::server {
namespace {

using etcd::Error;

// The delay before a failed expiry proposal is retried, and the interval at
// which waiting keep-alives are checked.
constexpr Duration kRetry = Milliseconds(500);

// Returns the leases that the log revokes after `applied`. A command about them
// would come later in the log, where it could hit a new lease with the same ID.
std::set<kv::LeaseId> RevokedLeases(const raft::Raft& raft,
                                    raft::LogIndex applied) {
  std::set<kv::LeaseId> ids;
  // Larger entries are not revocations, and would be slow to parse.
  constexpr size_t kRevocationBytesMax = 64;
  raft::LogIndex index = std::max(applied, raft.log().start().index);
  while (index < raft.last().index) {
    index = index.Next();
    const raft::Entry& entry = *raft.log().At(index);
    kv::Command command;
    if (entry.kind == raft::EntryKind::kCommand &&
        entry.data.size() <= kRevocationBytesMax &&
        fsm::KeysPayload(entry.data).has_value() &&
        ParseKeysEntry(entry, &command) && command.has_lease_revoke()) {
      ids.insert(command.lease_revoke().id());
    }
  }
  return ids;
}

}  // namespace

KeyLeases::KeyLeases(const env::Environment& environment, Duration grace,
                     Hooks hooks)
    : env_(environment), grace_(grace), hooks_(std::move(hooks)) {}

KeyLeases::~KeyLeases() { env_.loop->Cancel(timer_); }

void KeyLeases::Resign() {
  term_ = {};
  leads_ = false;
  lessor_.Resign();
  undecided_.clear();
  retry_at_ = save_retry_at_ = {};
  saving_.reset();
  env_.loop->Cancel(std::exchange(timer_, 0));
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    waiting.done(etcd::MakeError(Error::kLeaderChanged));
  }
}

// A new leader loads the leases once the first entry of its term is applied.
// That entry follows all entries of earlier leaders, so none of their commands
// can expire a lease afterwards.
void KeyLeases::OnApplied() {
  const raft::Raft* raft = hooks_.core();
  const bool leads = raft != nullptr && raft->role() == raft::Role::kLeader;
  if (!leads || raft->term() != term_) {
    if (term_ != raft::Term()) Resign();
    if (!leads || raft->log().TermAt(raft->applied()) != raft->term()) return;
    term_ = raft->term();
    ListLeases();
  }
  if (saving_.has_value()) FindSavedTimes(*raft);
}

// The read times out if the store is busy for long, as with a large import.
void KeyLeases::ListLeases() {
  hooks_.list([this, term = term_](absl::StatusOr<Listed> leases) {
    if (term != term_) return;
    if (leases.ok()) return Lead(*leases);
    if (etcd::ErrorOf(leases.status()) == Error::kTimeoutAppliedIndex) {
      ListLeases();
    }
  });
}

void KeyLeases::Lead(const Listed& listed) {
  leads_ = true;
  lessor_.Lead(listed.leases, env_.clock->Now(), grace_, listed.clock_us);
  AnswerWaiting();
  Arm();
}

void KeyLeases::OnChange(const kv::GrantedLease& lease) {
  if (!leads_) return;
  if (lease.ttl_seconds == 0) {
    lessor_.OnEnded(lease.id);
  } else {
    lessor_.OnGranted(lease, env_.clock->Now());
  }
}

void KeyLeases::OnMachine(raft::LogIndex applied) {
  // A reopened store replays entries whose lease changes it has already
  // reported. A revocation among them must not count as pending again, or a
  // newer lease with the same ID would never expire.
  machine_ = leads_ ? std::max(machine_, applied) : applied;
  if (!leads_) return;
  const auto decided = std::stable_partition(
      undecided_.begin(), undecided_.end(),
      [applied](const Undecided& end) { return end.index > applied; });
  for (auto end = decided; end != undecided_.end(); ++end) {
    lessor_.OnNotProposed(end->ids);
  }
  undecided_.erase(decided, undecided_.end());
  AnswerWaiting();
  Arm();
}

// ---- Clients.

void KeyLeases::KeepAlive(kv::LeaseId id, Renewed done) {
  Waiting waiting{id, env_.clock->Now(), std::move(done)};
  if (Answer(waiting)) return Arm();
  if (waiting_.size() >= kWaitingMax) {
    waiting.done(etcd::MakeError(Error::kTooManyRequests));
  } else {
    waiting_.push_back(std::move(waiting));
  }
  SaveTimes();
  Arm();
}

// If a lease's expiry has been proposed, or its saved end must be removed, its
// keep-alive waits for the outcome.
bool KeyLeases::Answer(Waiting& waiting) {
  using Renewal = kv::Lessor::Renewal;
  const Instant now = env_.clock->Now();
  const Renewal renewal =
      leads_ ? lessor_.KeepAlive(waiting.id, now) : Renewal::kEnding;
  if (renewal == Renewal::kRenewed || renewal == Renewal::kUnknown) {
    waiting.done(lessor_.TimeLeft(waiting.id, now));
  } else if (now - waiting.since >= kWaitTimeout) {
    waiting.done(etcd::MakeError(Error::kTimeout));
  } else {
    if (renewal == Renewal::kSaving) {
      JACO_RARE("lease: a renewal waits for the removal of a saved end");
    } else {
      JACO_RARE("lease: a renewal waits for an expiry or a new leader");
    }
    return false;
  }
  return true;
}

void KeyLeases::AnswerWaiting() {
  for (Waiting& waiting : std::exchange(waiting_, {})) {
    if (!Answer(waiting)) waiting_.push_back(std::move(waiting));
  }
}

std::optional<Duration> KeyLeases::TimeLeft(kv::LeaseId id) const {
  if (!leads_) return std::nullopt;
  return lessor_.TimeLeft(id, env_.clock->Now());
}

// ---- Expiry.

// Renewals postpone expiry constantly, so the timer is not reset for them. A
// timer that fires early just checks again.
void KeyLeases::Arm() {
  Instant next = std::max(lessor_.NextEnd(), retry_at_);
  const Instant now = env_.clock->Now();
  if (!waiting_.empty() || !undecided_.empty()) {
    next = std::min(next, now + kRetry);
  }
  if (lessor_.size() > 0 && hooks_.may_save_times())
    next = std::min(next, std::max(find_idle_at_, now));
  if (lessor_.has_unsaved() && !saving_.has_value())
    next = std::min(next, std::max(save_retry_at_, now));
  if (next == Instant::Never() || (timer_ != 0 && timer_at_ <= next)) return;
  env_.loop->Cancel(timer_);
  timer_at_ = next;
  timer_ = env_.loop->After(next - now, [this] { OnTimer(); });
}

void KeyLeases::OnTimer() {
  timer_ = 0;
  if (leads_) EndLeases();
  if (const Instant now = env_.clock->Now(); now >= find_idle_at_) {
    find_idle_at_ = now + kFindIdleEvery;
    if (hooks_.may_save_times()) lessor_.FindIdle(now);
  }
  SaveTimes();
  AnswerWaiting();
  OnMachine(machine_);
  Arm();
}

void KeyLeases::EndLeases() {
  const Instant now = env_.clock->Now();
  if (now < retry_at_) return;
  std::vector<kv::LeaseId> ids = lessor_.TakeEnded(now);
  if (const raft::Raft* raft = hooks_.core(); raft != nullptr && !ids.empty()) {
    for (const kv::LeaseId id : RevokedLeases(*raft, machine_)) {
      JACO_RARE("lease: an expiry is due while a revocation is pending");
      std::erase(ids, id);
    }
  }
  if (ids.empty()) return;
  kv::Command command;
  command.mutable_leases_expired()->set_term(term_.value());
  for (const kv::LeaseId id : ids)
    command.mutable_leases_expired()->add_ids(id);
  hooks_.propose(std::move(command), [this, term = term_, ids = std::move(ids)](
                                         const absl::Status& status) mutable {
    const raft::Raft* raft = hooks_.core();
    if (status.ok() || term != term_ || raft == nullptr) return;
    JACO_RARE("lease: the outcome of an expiry is unknown");
    undecided_.push_back({raft->last().index, std::move(ids)});
    retry_at_ = env_.clock->Now() + kRetry;
    Arm();
  });
}

// ---- The lease clock.

void KeyLeases::SaveTimes() {
  const raft::Raft* raft = hooks_.core();
  const Instant now = env_.clock->Now();
  const bool is_due =
      lessor_.has_unsaved() || (lessor_.has_saved() && now >= save_clock_at_);
  if (!leads_ || raft == nullptr || !is_due || saving_.has_value() ||
      now < save_retry_at_)
    return;
  kv::LeaseTimes times = lessor_.TakeTimes(now);
  kv::Command command;
  kv::LeaseTimes& proposed = *command.mutable_lease_times();
  proposed.set_term(term_.value());
  proposed.set_clock_us(times.clock_us());
  const std::set<kv::LeaseId> revoked = RevokedLeases(*raft, machine_);
  for (const kv::LeaseTimes::End& end : times.ends()) {
    if (end.end_us() == 0 || !revoked.contains(end.id()))
      *proposed.add_ends() = end;
  }
  const int64_t clock_us = times.clock_us();
  saving_ = std::move(times);
  searched_ = raft->last().index;
  save_clock_at_ = now + kSaveClockEvery;
  hooks_.propose(std::move(command),
                 [this, term = term_, clock_us](const absl::Status& status) {
                   if (term == term_) OnTimesDone(clock_us, status.ok());
                 });
}

// A renewal need not wait for the store, because the next leader applies every
// committed entry before it lists the leases.
void KeyLeases::FindSavedTimes(const raft::Raft& raft) {
  searched_ = std::max(searched_, raft.log().start().index);
  while (saving_.has_value() && searched_ < raft.applied()) {
    searched_ = searched_.Next();
    const raft::Entry& entry = *raft.log().At(searched_);
    if (entry.kind != raft::EntryKind::kCommand) continue;
    kv::Command command;
    if (IsLeaseTimes(fsm::KeysPayload(entry.data).value_or("")) &&
        ParseKeysEntry(entry, &command) &&
        command.lease_times().term() == term_.value()) {
      OnTimesDone(command.lease_times().clock_us(), /*committed=*/true);
    }
  }
}

void KeyLeases::OnTimesDone(int64_t clock_us, bool committed) {
  if (!saving_.has_value() || saving_->clock_us() != clock_us) return;
  const Instant now = env_.clock->Now();
  if (!committed) save_retry_at_ = now + kRetry;
  lessor_.OnTimesDone(*saving_, committed, now);
  saving_.reset();
  AnswerWaiting();
  Arm();
}

}  // namespace jaco::server
