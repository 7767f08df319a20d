#include "jaco/kv/service/key_leases.h"

#include <algorithm>
#include <cstddef>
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

// Removes the leases that the log revokes after `applied`. Their expiry would
// come later in the log, where it could end a new lease with the same ID.
void DropRevokedLeases(const raft::Raft& raft, raft::LogIndex applied,
                       std::vector<kv::LeaseId>& ids) {
  // Larger entries are not revocations, and would be slow to parse.
  constexpr size_t kRevocationBytesMax = 64;
  raft::LogIndex index = std::max(applied, raft.log().start().index);
  while (!ids.empty() && index < raft.last().index) {
    index = index.Next();
    const raft::Entry& entry = *raft.log().At(index);
    kv::Command command;
    if (entry.kind == raft::EntryKind::kCommand &&
        entry.data.size() <= kRevocationBytesMax &&
        fsm::KeysPayload(entry.data).has_value() &&
        ParseKeysEntry(entry, &command) && command.has_lease_revoke()) {
      JACO_RARE("lease: an expiry is due while a revocation is pending");
      std::erase(ids, command.lease_revoke().id());
    }
  }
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
  retry_at_ = {};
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
}

// The read times out if the store is busy for long, as with a large import.
void KeyLeases::ListLeases() {
  hooks_.list([this, term = term_](
                  absl::StatusOr<std::vector<kv::GrantedLease>> leases) {
    if (term != term_) return;
    if (leases.ok()) return Lead(*leases);
    if (etcd::ErrorOf(leases.status()) == Error::kTimeoutAppliedIndex) {
      ListLeases();
    }
  });
}

void KeyLeases::Lead(const std::vector<kv::GrantedLease>& leases) {
  leads_ = true;
  lessor_.Lead(leases, env_.clock->Now(), grace_);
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
  if (waiting_.size() == kWaitingMax) {
    return done(etcd::MakeError(Error::kTooManyRequests));
  }
  waiting_.push_back({id, env_.clock->Now(), std::move(done)});
  AnswerWaiting();
  Arm();
}

// Responds to waiting keep-alives. If a lease's expiry has been proposed, its
// keep-alive waits for the outcome of that proposal.
void KeyLeases::AnswerWaiting() {
  const Instant now = env_.clock->Now();
  std::vector<Waiting> all = std::exchange(waiting_, {});
  for (Waiting& waiting : all) {
    const auto renewal = leads_ ? lessor_.KeepAlive(waiting.id, now)
                                : kv::Lessor::Renewal::kEnding;
    if (renewal != kv::Lessor::Renewal::kEnding) {
      waiting.done(lessor_.TimeLeft(waiting.id, now));
    } else if (now - waiting.since >= kWaitTimeout) {
      waiting.done(etcd::MakeError(Error::kTimeout));
    } else {
      JACO_RARE("lease: a renewal waits for an expiry or a new leader");
      waiting_.push_back(std::move(waiting));
    }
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
  if (next == Instant::Never() || (timer_ != 0 && timer_at_ <= next)) return;
  env_.loop->Cancel(timer_);
  timer_at_ = next;
  timer_ = env_.loop->After(next - now, [this] { OnTimer(); });
}

void KeyLeases::OnTimer() {
  timer_ = 0;
  if (leads_) EndLeases();
  AnswerWaiting();
  OnMachine(machine_);
  Arm();
}

void KeyLeases::EndLeases() {
  const Instant now = env_.clock->Now();
  if (now < retry_at_) return;
  std::vector<kv::LeaseId> ids = lessor_.TakeEnded(now);
  if (const raft::Raft* raft = hooks_.core()) {
    DropRevokedLeases(*raft, machine_, ids);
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

}  // namespace jaco::server
