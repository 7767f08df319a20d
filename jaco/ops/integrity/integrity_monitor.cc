#include "jaco/ops/integrity/integrity_monitor.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/server/node/diverged_state.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

fsm::KeyAlarm CorruptAlarmOf(raft::NodeId member) {
  fsm::KeyAlarm alarm;
  alarm.set_node_id(member.value());
  alarm.set_type(etcdserverpb::CORRUPT);
  return alarm;
}

}  // namespace

IntegrityMonitor::IntegrityMonitor(Node* node, ReplicatedKv* keys,
                                   AlarmService* alarms,
                                   const IntegrityOptions& options)
    : node_(node),
      keys_(keys),
      alarms_(alarms),
      options_(options),
      exchange_(
          node, keys, [this](Duration within) { return KeysVerified(within); },
          [this] { OnAsked(); }) {
  for (const DataStore store : kDataStores) {
    scrubbers_[static_cast<size_t>(store)] = std::make_unique<Scrubber>(
        node_->env(), options_,
        [this, store] {
          return NewScrubPass(store, node_, keys_, verification_requested_);
        },
        [this, store](const absl::Status& result) {
          OnScrubbed(store, result);
        });
  }
  keys_->OnCorruption([this](const absl::Status& damage, bool blocks_requests) {
    OnKeysUnreadable(damage, blocks_requests);
  });
}

void IntegrityMonitor::Start() {
  for (const auto& scrubber : scrubbers_) scrubber->Start();
  if (options_.digest_interval == Duration()) return;
  CompareIn(std::min(options_.initial_delay, options_.digest_interval));
}

void IntegrityMonitor::Log(LogLevel level, absl::string_view message) const {
  node_->env().logger->Write(level, kName, message);
}

// ---- Scrubs.

void IntegrityMonitor::OnScrubbed(DataStore store, const absl::Status& result) {
  CheckState& state = scrubs_[static_cast<size_t>(store)];
  if (store == DataStore::kKeys) verification_requested_ = false;
  if (result.ok()) {
    ++state.passes;
    state.last_pass = node_->env().clock->Now();
    if (store == DataStore::kKeys) pending_rebuild_.reset();
    if (std::exchange(state.finding, "").empty()) return;
    return Log(LogLevel::kInfo,
               absl::StrCat(DirectoryOf(store), "/ is intact again"));
  }
  if (!absl::IsDataLoss(result) || node_->lifecycle() != Lifecycle::kMember) {
    return;
  }
  RecordFinding(store, result);
  // Repair only confirmed corruption. After a read error the data may still be
  // intact (decision 0008).
  if (storage::IsDamage(result)) Repair(store, result);
}

void IntegrityMonitor::RecordFinding(DataStore store,
                                     const absl::Status& error) {
  CheckState& state = scrubs_[static_cast<size_t>(store)];
  const bool is_new = state.finding.empty();
  state.finding = absl::StrCat(DirectoryOf(store),
                               "/ failed verification: ", error.message());
  if (!is_new) return;
  ++state.findings;
  Log(LogLevel::kError, state.finding);
}

void IntegrityMonitor::OnKeysUnreadable(const absl::Status& damage,
                                        bool blocks_requests) {
  // Schedule a scrub, because only a successful scrub clears a finding. If
  // there is a finding already, the scrub is being retried until it passes.
  if (scrub(DataStore::kKeys).finding.empty()) {
    scrubber(DataStore::kKeys).Hurry(options_.retry);
  }
  if (!blocks_requests) return;
  RecordFinding(DataStore::kKeys, damage);
  if (!keys_->HasRows()) return;  // They are being replaced already.
  // Rebuild without waiting for a verified copy if none can be requested:
  // members that run an old version cannot verify their keys, and a membership
  // change may itself be waiting for this server's snapshot. Missing rows are
  // the exception, because all members may lack them.
  const bool can_verify = node_->state().Has(fsm::Feature::kDeployments) &&
                          !node_->raft()->configuration().IsJoint();
  if (!can_verify && !kv::IsIncomplete(damage)) {
    return RebuildKeys(damage, /*diverged=*/false);
  }
  Repair(DataStore::kKeys, damage);
  if (pending_rebuild_ && !kv::IsIncomplete(damage)) {
    pending_rebuild_->trusts_old_members = true;
  }
}

// Starts repairing `store`. Only the key store may need data from another
// member; the other stores are repaired from the state in memory.
void IntegrityMonitor::Repair(DataStore store, const absl::Status& damage) {
  switch (store) {
    case DataStore::kState:
      return node_->replica()->RebuildStateStore();
    case DataStore::kSnapshots:
      return node_->replica()->TakeSnapshot();
    case DataStore::kLog:
      return node_->replica()->CompactLog();
    case DataStore::kKeys:
      break;
  }
  if (!keys_->HasRows()) return;
  if (keys_->CanRebuildFromLog()) {
    return RebuildKeys(damage, /*diverged=*/false);
  }
  if (pending_rebuild_.has_value() &&
      pending_rebuild_->generation == keys_->generation()) {
    return;
  }
  pending_rebuild_ = {damage, keys_->generation(), node_->env().clock->Now()};
  if (!comparing_) CompareIn(options_.retry / kPollsPerRetry);
}

void IntegrityMonitor::RebuildKeys(const absl::Status& reason, bool diverged) {
  keys_->Rebuild(reason, diverged);
  pending_rebuild_.reset();
  scrubber(DataStore::kKeys).Hurry(options_.retry);
}

bool IntegrityMonitor::KeysVerified(Duration within) {
  const CheckState& keys = scrub(DataStore::kKeys);
  if (!keys.finding.empty()) return false;
  if (keys.passes > 0 && node_->env().clock->Now() - keys.last_pass <= within) {
    return true;
  }
  verification_requested_ = true;
  scrubber(DataStore::kKeys).Hurry(Duration());
  return false;
}

// Returns true if another member has intact keys that this server can fetch.
// Keys are fetched from the leader, so that member must be a voter. A nonvoter
// qualifies only if this server is the sole voter.
bool IntegrityMonitor::HasIntactCopy(const DigestRound& round) const {
  const raft::Configuration& members = node_->raft()->configuration();
  const bool is_only_voter = members.voters == std::vector{node_->raft()->id()};
  return round.own.keys.has_value() &&
         std::ranges::any_of(round.panel, [&](const auto& member) {
           const auto& [id, digests] = member;
           const bool is_intact =
               digests.is_too_old
                   ? pending_rebuild_->trusts_old_members
                   : digests.keys_verified && digests.keys == round.own.keys;
           return is_intact && (is_only_voter || members.IsVoter(id));
         });
}

// ---- Comparisons.

// A server that makes no comparisons of its own still votes in those of the
// others, so it needs one to confirm its download.
void IntegrityMonitor::OnAsked() {
  if (options_.digest_interval == Duration() && has_copied_keys() &&
      timer_ == 0 && !comparing_)
    CompareIn(options_.retry);
}

void IntegrityMonitor::CompareIn(Duration delay) {
  node_->env().loop->Cancel(timer_);
  timer_ = node_->env().loop->After(delay, [this] {
    timer_ = 0;
    Compare();
  });
}

void IntegrityMonitor::Compare() {
  if (!exchange_.CanCollect()) return CompareIn(options_.retry);
  const uint64_t generation = keys_->generation();
  if (pending_rebuild_ && pending_rebuild_->generation != generation) {
    pending_rebuild_.reset();
  }
  const Duration verified_within =
      pending_rebuild_ ? node_->env().clock->Now() - pending_rebuild_->found
                       : Duration();
  comparing_ = true;
  exchange_.Collect(
      verified_within, [this, generation, replica = node_->replica(),
                        panel = PanelOf(node_->raft()->configuration())](
                           const DigestRound& round) {
        comparing_ = false;
        if (node_->replica() != replica || !exchange_.CanCollect() ||
            PanelOf(node_->raft()->configuration()) != panel) {
          return CompareIn(options_.retry);
        }
        OnRound(round, keys_->generation() == generation && keys_->HasRows());
      });
}

void IntegrityMonitor::OnRound(const DigestRound& round, bool same_rows) {
  const auto agrees = [&](const auto& member) {
    return member.second.keys == round.own.keys;
  };
  if (same_rows && round.own.keys.has_value() &&
      std::ranges::all_of(round.panel, agrees))
    keys_->ConfirmDownload();
  bool is_settled = true;
  if (options_.digest_interval != Duration()) {
    const VoteResult state = CompareDigests(round, &MemberDigests::state,
                                            "cluster state", state_digest_);
    if (state == VoteResult::kOutvoted) DiscardState();
    operator_decides_ |= IsAlarmRaised();
    const VoteResult keys = same_rows
                                ? CompareDigests(round, &MemberDigests::keys,
                                                 "key store", keys_digest_)
                                : VoteResult::kInconclusive;
    if (keys == VoteResult::kAgreed) operator_decides_ = false;
    // Do not rebuild while the alarm is raised. The member that broke the tie
    // may just have copied its keys from one side, so the new majority may be
    // wrong. The operator accepts that majority by disarming the alarm.
    if (keys == VoteResult::kOutvoted && !IsAlarmRaised()) {
      raised_alarm_ = false;
      RebuildKeys(
          storage::DamageError("the key store differs from the majority"),
          /*diverged=*/true);
    }
    NoteOtherKeys(round);
    UpdateAlarm();
    is_settled = state == VoteResult::kAgreed && !HoldsAlarmForOthers() &&
                 (keys == VoteResult::kAgreed ||
                  node_->state().keys_since().value() == 0);
  }
  if (pending_rebuild_ && same_rows && HasIntactCopy(round)) {
    RebuildKeys(absl::Status(pending_rebuild_->reason), /*diverged=*/false);
  }
  if (!is_settled) return CompareIn(options_.retry);
  if (pending_rebuild_) {
    const Duration waited = node_->env().clock->Now() - pending_rebuild_->found;
    return CompareIn(std::clamp(waited / kBackoffDivisor,
                                options_.retry / kPollsPerRetry,
                                options_.retry));
  }
  if (options_.digest_interval != Duration()) {
    CompareIn(options_.digest_interval);
  }
}

// Counts the votes on one of the digests, and records the result in `state`.
VoteResult IntegrityMonitor::CompareDigests(
    const DigestRound& round, std::optional<Hash128> MemberDigests::*digest,
    absl::string_view name, CheckState& state) {
  const std::optional<Hash128>& own = round.own.*digest;
  if (!own.has_value()) return VoteResult::kInconclusive;
  const bool doubts_copies =
      digest == &MemberDigests::keys && (!operator_decides_ || IsAlarmRaised());
  std::vector<Hash128> votes;
  std::vector<Hash128> independent;
  std::string listing = absl::StrFormat("this server %016x", own->low);
  for (const auto& [member, digests] : round.panel) {
    const std::optional<Hash128>& vote = digests.*digest;
    if (vote.has_value()) votes.push_back(*vote);
    const bool is_doubted = doubts_copies && digests.keys_copied;
    if (vote.has_value() && !is_doubted) independent.push_back(*vote);
    if (member == node_->raft()->id()) continue;
    absl::StrAppend(&listing, ", ", node_->NameOf(member), " ",
                    vote ? absl::StrFormat("%016x", vote->low) : "unknown",
                    is_doubted ? " (downloaded)" : "");
  }
  VoteResult result = CountVotes(*own, votes, round.panel.size());
  // A majority that needs a recent download may be one wrong store and its
  // copies, so it leads to the alarm instead of a repair.
  if (result == VoteResult::kOutvoted &&
      CountVotes(*own, independent, round.panel.size()) != result) {
    result = VoteResult::kNoMajority;
  }
  if (result == VoteResult::kInconclusive) return result;
  const bool is_tie = result == VoteResult::kNoMajority;
  state.rounds_without_majority =
      is_tie ? state.rounds_without_majority + 1 : 0;
  if (result == VoteResult::kAgreed) {
    ++state.passes;
    state.last_pass = node_->env().clock->Now();
    if (!std::exchange(state.finding, "").empty()) {
      Log(LogLevel::kInfo,
          absl::StrCat("the ", name, " matches the majority again"));
    }
    return result;
  }
  if (state.finding.empty()) ++state.findings;
  state.finding =
      absl::StrCat("the ", name, " differs ",
                   is_tie ? "between members, and no digest has a majority"
                          : "from that of the majority",
                   " (at index ", round.index.value(), ": ", listing, ")");
  if (state.rounds_without_majority <= 1) Log(LogLevel::kError, state.finding);
  return result;
}

bool IntegrityMonitor::HasAlarm(raft::NodeId member) const {
  return node_->state().Get<fsm::AlarmState>().alarms().contains(
      fsm::RowTraits<fsm::KeyAlarm>::KeyOf(CorruptAlarmOf(member)));
}

void IntegrityMonitor::NoteOtherKeys(const DigestRound& round) {
  const std::set<raft::NodeId> before = std::exchange(has_other_keys_, {});
  for (const auto& [id, digests] : round.panel) {
    const bool has_both =
        round.own.keys.has_value() && digests.keys.has_value();
    if (has_both ? digests.keys != round.own.keys : before.contains(id)) {
      has_other_keys_.insert(id);
    }
  }
}

// Returns true if this monitor's alarm stands for a member that has other keys
// and no alarm of its own yet. It serves those keys, or will when it is back.
bool IntegrityMonitor::HoldsAlarmForOthers() const {
  return raised_alarm_ && IsAlarmRaised() &&
         std::ranges::any_of(has_other_keys_, [this](raft::NodeId member) {
           return !HasAlarm(member);
         });
}

// Raises the CORRUPT alarm if no key digest has a majority for several rounds,
// and clears it afterwards. Other corruption needs no alarm: an outvoted member
// replaces its keys, and a block with a wrong checksum is never returned.
void IntegrityMonitor::UpdateAlarm() {
  const fsm::KeyAlarm alarm = CorruptAlarmOf(node_->raft()->id());
  const bool is_raised = IsAlarmRaised();
  // If proposing the alarm change fails, the next comparison tries again.
  if (keys_digest_.rounds_without_majority >= kRoundsBeforeAlarm) {
    if (is_raised) return;
    Log(LogLevel::kError,
        "raising the CORRUPT alarm: the key store refuses writes because "
        "members have different keys; run `jaco doctor`");
    raised_alarm_ = true;
    alarms_->Set(alarm, true, [](const absl::Status&) {});
  } else if (raised_alarm_ && is_raised && keys_digest_.finding.empty() &&
             !HoldsAlarmForOthers()) {
    alarms_->Set(alarm, false, [this](const absl::Status& cleared) {
      if (cleared.ok()) raised_alarm_ = false;
    });
  }
}

// Marks the cluster state as diverged and stops the server. Replacing the state
// needs a restart, because every service holds parts of it. The restarted
// server does not vote until its log is repaired, so a voter that the quorum
// needs keeps running instead.
void IntegrityMonitor::DiscardState() {
  const raft::Configuration& members = node_->raft()->configuration();
  const bool is_needed_for_quorum =
      members.IsVoter(node_->raft()->id()) && members.voters.size() < 3;
  if (is_needed_for_quorum) return;
  node_->env().disk->Submit(
      env::Lane::kApply,
      [directory = node_->options().data_dir](env::FileSystem& fs) {
        return MarkStateAsDiverged(fs, directory);
      },
      [this, replica = node_->replica()](const absl::Status& marked) {
        if (!marked.ok()) return Log(LogLevel::kError, marked.message());
        replica->Fail(absl::DataLossError(
            "the cluster state of this server differs from that of the "
            "majority; start the server again, and it fetches the state from "
            "the leader"));
      });
}

}  // namespace jaco::server
