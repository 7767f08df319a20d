#include "jaco/kv/migration/follower.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/migration/history_tail.h"
#include "jaco/kv/migration/import_plan.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {
namespace {

template <typename... Parts>
absl::Status CannotFollow(const Parts&... why) {
  return MakeError(ErrorCode::kConflict, absl::StrCat(why...));
}

}  // namespace

absl::Status Follower::Step(bool poll) {
  JACO_CHECK(!done());
  const absl::Status status = Run(poll);
  if (!status.ok()) is_attached_ = is_watching_ = false;
  return status;
}

absl::Status Follower::Run(bool poll) {
  // With an idle source, no refused step would reveal another follower.
  if (poll && is_attached_) {
    const absl::StatusOr<ImportStatus> now = target_.ReadStatus();
    if (!now.ok()) return now.status();
    is_attached_ = now->state().follower() == options_.id;
  }
  absl::Status status = is_attached_ ? absl::OkStatus() : Attach();
  if (!status.ok() || done()) return status;
  // The revision that is read after freezing is the source's last one.
  if (phase_ == Phase::kFreezing) status = source_.Freeze();
  if (status.ok()) status = ReadSourceRevision();
  if (status.ok()) status = ChooseHowToCatchUp();
  if (status.ok()) status = needs_snapshot_ ? CopySnapshot() : CopyEvents();
  if (status.ok() && poll) status = CopyLeases();
  if (status.ok() && poll) status = CopyCompaction();
  if (!status.ok() || revision_ < source_revision_) return status;
  return Advance();
}

absl::StatusOr<etcdserverpb::RangeResponse> Follower::ProbeSource(Revision at) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_count_only(true);
  request.set_revision(at);
  return source_.Range(request);
}

absl::Status Follower::ReadSourceRevision() {
  const auto probe = ProbeSource(0);
  if (!probe.ok()) return probe.status();
  source_id_ = probe->header().cluster_id();
  source_revision_ = probe->header().revision();
  if (source_revision_ >= revision_) return absl::OkStatus();
  return CannotFollow(
      "the source is at revision ", source_revision_,
      ", but this cluster is at ", revision_,
      ", so one of them was restored: start again with a new cluster");
}

absl::Status Follower::SendHeartbeat() {
  // A switch is never idle, and must not pause the writes for any longer.
  if (phase_ > Phase::kVerified) return absl::OkStatus();
  HistoryTail nothing({.revision = revision_}, {});
  return Append(nothing).status();
}

// ---- Taking over the target.

absl::Status Follower::CheckTarget(const ImportStatus& status) const {
  const ImportState& state = status.state();
  if (source_id_ == 0) return CannotFollow("the source has no cluster ID");
  if (state.source() == 0 && source_id_ == status.header().cluster_id()) {
    return CannotFollow("the source has the ID of this cluster itself");
  }
  if (state.source() != 0 && state.source() != source_id_) {
    return CannotFollow("this cluster is a copy of cluster ",
                        absl::Hex(state.source()),
                        ", but the source is cluster ", absl::Hex(source_id_));
  }
  if (state.switched_at() != 0) {
    if (state.switched_at() == source_revision_) return absl::OkStatus();
    return CannotFollow(
        "this cluster took over at revision ", state.switched_at(),
        ", but the source was made writable again and is at revision ",
        source_revision_);
  }
  if (state.follower() != 0) return absl::OkStatus();
  if (state.source() != 0 || status.header().revision() != kFirstRevision ||
      !ttls_.empty()) {
    return CannotFollow(
        "only a new cluster can follow another, but this one has leases or has "
        "had keys");
  }
  if (status.has_users() && !options_.skip_users && !options_.replace_users) {
    return CannotFollow(
        "this cluster has its own users or roles: add --replace-users or "
        "--skip-users");
  }
  return absl::OkStatus();
}

absl::Status Follower::ReadTargetLeases() {
  const auto leases = target_.Leases();
  if (!leases.ok()) return leases.status();
  auto known = std::exchange(ttls_, {});
  for (const auto& lease : leases->leases()) {
    ttls_[lease.id()] = known[lease.id()];
  }
  return absl::OkStatus();
}

absl::Status Follower::Attach() {
  absl::StatusOr<ImportStatus> status = target_.ReadStatus();
  if (!status.ok()) return status.status();
  const ImportState& state = status->state();
  const bool has_switched = options_.switch_over && state.switched_at() != 0;
  if (was_attached_ && state.follower() != options_.id && !has_switched) {
    phase_ = Phase::kReplaced;
    return absl::OkStatus();
  }
  if (absl::Status s = ReadTargetLeases(); !s.ok()) return s;
  if (absl::Status s = ReadSourceRevision(); !s.ok()) return s;
  if (absl::Status s = CheckTarget(*status); !s.ok()) return s;
  if (state.switched_at() != 0) {
    revision_ = state.switched_at();
    OnSwitched();
    return absl::OkStatus();
  }
  ImportStep step;
  step.set_id(options_.id);
  step.set_follower(state.follower());
  step.set_follow(source_id_);
  if (absl::Status s = Send(step); !s.ok()) return s;
  was_attached_ = true;
  // A commit may have been applied after the first read, but none can be now.
  const absl::StatusOr<ImportStatus> now = target_.ReadStatus();
  if (!now.ok()) return now.status();
  if (now->state().follower() != options_.id) {
    return absl::UnavailableError("another command is taking over");
  }
  revision_ = now->header().revision();
  compacted_ = now->compact_revision();
  if (!now->has_users()) users_version_ = "";
  needs_snapshot_ = revision_ == kFirstRevision;
  is_attached_ = true;
  return ReadTargetLeases();
}

// ---- Copying.

absl::Status Follower::Send(const ImportStep& step) {
  const auto response = target_.Apply(step);
  if (!response.ok() || response->succeeded()) return response.status();
  return absl::UnavailableError(
      "another command or a timeout has discarded the last changes");
}

absl::StatusOr<size_t> Follower::Append(History& history,
                                        ImportCommit::Following following) {
  JACO_CHECK(history.summary().revision >= revision_);
  auto plan = ImportPlan::Make(&history, {.with_history = true});
  if (!plan.ok()) return plan.status();
  ImportStep step;
  step.set_id(++last_id_);
  step.set_follower(options_.id);
  while (!plan->done()) {
    absl::StatusOr<ImportPiece> piece = plan->NextPiece();
    if (!piece.ok()) return piece.status();
    *step.mutable_piece() = *std::move(piece);
    if (absl::Status s = Send(step); !s.ok()) return s;
  }
  *step.mutable_commit() = plan->commit();
  step.mutable_commit()->set_expected_revision(revision_);
  step.mutable_commit()->set_following(following);
  if (absl::Status s = Send(step); !s.ok()) return s;
  revision_ = history.summary().revision;
  source_revision_ = std::max(source_revision_, revision_);
  compacted_ = std::max(compacted_, history.summary().compacted);
  for (const auto& [id, ttl] : history.summary().leases) {
    ttls_[id] = ttl;
    if (ttl == 0) ttls_.erase(id);
  }
  return plan->keys();
}

void Follower::RequestSnapshot(const std::string& reason) {
  report_(absl::StrCat(reason, "; reading a new snapshot"));
  needs_snapshot_ = true;
  comparison_ = {};
  if (phase_ != Phase::kFreezing) phase_ = Phase::kVerifying;
}

// etcd sends a watch that is behind 1,000 revisions at a time. For each batch,
// it reads the whole backlog again while its writes wait. That makes a snapshot
// cheaper for a long backlog, even if a record of it costs ten such reads.
absl::Status Follower::ChooseHowToCatchUp() {
  constexpr Revision kEtcdBatchRevisions = 1000;
  constexpr int64_t kReadsPerSnapshotRecord = 10;
  if (is_watching_ || needs_snapshot_) return absl::OkStatus();
  const Revision lag = source_revision_ - revision_;
  // Only a watch can close the gap, so stop once snapshots no longer halve it.
  const Revision before = std::exchange(lag_before_snapshot_, 0);
  if (before != 0 && lag > before / 2) return absl::OkStatus();
  const int64_t reads_per_revision = lag / kEtcdBatchRevisions / 2;
  if (reads_per_revision <= kReadsPerSnapshotRecord) return absl::OkStatus();
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(request.key());
  request.set_count_only(true);
  const auto keys = target_.Range(request);
  if (!keys.ok()) return keys.status();
  const int64_t records = keys->count() + (source_revision_ - compacted_);
  if (records / reads_per_revision < lag / kReadsPerSnapshotRecord) {
    lag_before_snapshot_ = lag;
    RequestSnapshot(absl::StrCat("The source is ", lag, " revisions ahead"));
  }
  return absl::OkStatus();
}

// The users go first, so that the keys are never readable without a password.
absl::Status Follower::CopySnapshot() {
  const absl::StatusOr<std::string> users = source_.UsersVersion();
  if (!users.ok()) return users.status();
  const auto snapshot = source_.Download();
  if (!snapshot.ok()) return snapshot.status();
  if (snapshot->history->summary().revision < revision_) {
    return absl::UnavailableError("the source's snapshot is out of date");
  }
  if (!options_.skip_users && users_version_ != *users) {
    if (!users->empty() && snapshot->auth.users.empty() &&
        snapshot->auth.roles.empty()) {
      return CannotFollow(
          "the source's snapshot lacks its users and roles: upgrade the "
          "source, free disk space there, or add --skip-users");
    }
    if (absl::Status s = CheckUsersAreProtected(); !s.ok()) return s;
    users_version_.reset();
    if (auto s = target_.ReplaceUsers(snapshot->auth); !s.ok()) return s;
    users_version_ = *users;
  }
  auto tail = HistoryTail::After(revision_, snapshot->history.get(), target_);
  if (!tail.ok()) return tail.status();
  const absl::StatusOr<size_t> keys = Append(*tail);
  if (!keys.ok()) return keys.status();
  needs_snapshot_ = is_watching_ = false;
  report_(absl::StrCat("Copied ", *keys, " keys as of revision ", revision_));
  return absl::OkStatus();
}

// Waits only for revisions that are known to exist. The watch starts one
// revision early, because many releases of etcd omit deletions if a watch
// starts exactly at the compacted revision.
absl::Status Follower::CopyEvents() {
  constexpr size_t kBatchBytes = size_t{8} << 20;
  if (!std::exchange(is_watching_, true)) {
    if (absl::Status s = source_.Watch(revision_); !s.ok()) return s;
  }
  std::vector<mvccpb::Event> events;
  Revision last = revision_;
  for (size_t bytes = 0; last < source_revision_ && bytes < kBatchBytes;) {
    auto response = source_.NextEvents();
    if (!response.ok()) return response.status();
    needs_snapshot_ = response->compact_revision() != 0;
    bytes += response->ByteSizeLong();
    for (mvccpb::Event& event : *response->mutable_events()) {
      const Revision revision = event.kv().mod_revision();
      if (revision <= revision_) continue;
      needs_snapshot_ |= revision != last && revision - 1 != last;
      last = revision;
      events.push_back(std::move(event));
    }
    if (needs_snapshot_) {
      RequestSnapshot(absl::StrCat(
          "The source no longer has all changes after revision ", revision_));
      return absl::OkStatus();
    }
    if (response->canceled()) {
      return absl::UnavailableError(absl::StrCat(
          "the source has canceled the watch: ", response->cancel_reason()));
    }
  }
  if (events.empty()) return absl::OkStatus();
  HistoryTail tail({.revision = last}, std::move(events));
  return Append(tail).status();
}

absl::Status Follower::CopyLeases() {
  const auto leases = source_.Leases();
  if (!leases.ok()) return leases.status();
  HistorySummary changes{.revision = revision_};
  for (const auto& [id, ttl] : ttls_) changes.leases[id] = 0;
  std::vector<int64_t> unknown;
  for (const auto& lease : leases->leases()) {
    const auto known = ttls_.find(lease.id());
    if (known != ttls_.end() && known->second != 0) {
      changes.leases.erase(lease.id());
    } else {
      unknown.push_back(lease.id());
    }
  }
  const auto ttls = source_.GrantedTtls(unknown);
  if (!ttls.ok()) return ttls.status();
  JACO_CHECK(ttls->size() == unknown.size());
  for (size_t i = 0; i < unknown.size(); ++i) {
    changes.leases[unknown[i]] = (*ttls)[i];
  }
  if (changes.leases.empty()) return absl::OkStatus();
  // These TTLs are unknown until the commit is acknowledged.
  for (const auto& [id, ttl] : changes.leases) ttls_[id] = 0;
  HistoryTail tail(std::move(changes), {});
  return Append(tail).status();
}

// etcd has no cheap call for its compacted revision, so this searches for the
// first readable one. The first guess is that nothing has changed.
absl::Status Follower::CopyCompaction() {
  const Revision known = std::max(compacted_, kFirstRevision);
  Revision low = known;
  Revision high = revision_;
  for (Revision at = low; low < high; at = low + (high - low) / 2) {
    const absl::Status status = ProbeSource(at).status();
    if (status.ok()) {
      high = at;
    } else if (absl::IsOutOfRange(status)) {
      low = at + 1;
    } else {
      return status;
    }
  }
  if (low == known) return absl::OkStatus();
  HistoryTail tail({.revision = revision_, .compacted = low}, {});
  return Append(tail).status();
}

// During an alarm, etcd 3.4 and 3.5 let any client change users and roles.
absl::Status Follower::CheckUsersAreProtected() {
  const absl::StatusOr<bool> frozen = source_.IsFrozen();
  if (!frozen.ok() || !*frozen) return frozen.status();
  return CannotFollow(
      "users and roles may have changed while the source was read-only: run "
      "`etcdctl alarm disarm` there, check them, and repeat the command; or "
      "add --skip-users to keep those that were copied earlier");
}

// Only a snapshot has the password hashes.
absl::Status Follower::CopyUsers() {
  if (options_.skip_users) return absl::OkStatus();
  const absl::StatusOr<std::string> users = source_.UsersVersion();
  if (!users.ok() || users_version_ == *users) return users.status();
  if (absl::Status s = CheckUsersAreProtected(); !s.ok()) return s;
  return CopySnapshot();
}

// ---- The switch.

// Runs whenever the target has caught up.
absl::Status Follower::Advance() {
  if (!comparison_.done()) {
    const absl::Status status = comparison_.Step(source_, target_, revision_);
    if (!comparison_.done()) return status;
    phase_ = std::max(phase_, Phase::kVerified);
    report_(absl::StrCat("Verified ", comparison_.keys(),
                         " keys up to revision ", revision_,
                         "; ready to switch"));
  } else if (phase_ == Phase::kVerified && options_.switch_over) {
    // A client may have reused the ID of a lease with another TTL.
    for (auto& [id, ttl] : ttls_) ttl = 0;
    if (absl::Status s = CopyUsers(); !s.ok()) return s;
    if (absl::Status s = CopyLeases(); !s.ok()) return s;
    phase_ = Phase::kPrepared;
  } else if (phase_ == Phase::kPrepared) {
    return DecideToFreeze();
  } else if (phase_ == Phase::kFreezing) {
    return Switch();
  }
  return absl::OkStatus();
}

// The previous steps may have been slow. Whatever clients did in that time
// would add to the pause.
absl::Status Follower::DecideToFreeze() {
  constexpr Revision kLagMax = 5000;
  if (absl::Status s = CopyLeases(); !s.ok()) return s;
  // Do not stop the source's writes unless the target still accepts ours.
  HistoryTail nothing({.revision = revision_}, {});
  if (absl::Status s = Append(nothing).status(); !s.ok()) return s;
  if (absl::Status s = ReadSourceRevision(); !s.ok()) return s;
  if (source_revision_ - revision_ > kLagMax) return absl::OkStatus();
  phase_ = Phase::kFreezing;
  report_(
      "Stopping the source's writes. To go back, stop this command, delete "
      "this cluster, and run `etcdctl alarm disarm` on the source");
  return absl::OkStatus();
}

absl::Status Follower::Switch() {
  report_(absl::StrCat("The source is read-only at revision ", revision_));
  absl::Status status = CopyUsers();
  if (status.ok()) status = CopyLeases();
  if (status.ok()) status = CopyCompaction();
  if (status.ok()) status = CompareTotals(source_, target_);
  HistoryTail nothing({.revision = revision_}, {});
  if (status.ok()) status = Append(nothing, ImportCommit::SWITCH).status();
  if (status.ok()) OnSwitched();
  return status;
}

void Follower::OnSwitched() {
  phase_ = Phase::kSwitched;
  report_(absl::StrCat("Switched at revision ", revision_,
                       "; this cluster now accepts writes"));
}

}  // namespace jaco::kv
