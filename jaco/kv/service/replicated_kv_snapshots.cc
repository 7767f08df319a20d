// The part of ReplicatedKv that handles snapshots of the store. A server that
// cannot catch up from the log fetches a snapshot from the leader.

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/storage/damage.h"

namespace jaco::server {
namespace {

absl::StatusOr<FetchReply> FetchReplyIn(absl::StatusOr<Applied> answer) {
  if (!answer.ok()) return answer.status();
  if (!answer->result.status.ok()) return answer->result.status;
  absl::StatusOr<KeysReply> reply = DecodeReply(answer->result.reply);
  if (!reply.ok()) return reply.status();
  return std::move(*reply->mutable_fetch());
}

// Removes members that are unresponsive or waiting for a snapshot, because a
// call to them would time out. Keeps at least one member.
void LeaveOutUnlikely(const raft::Raft& leader,
                      std::vector<raft::NodeId>& members) {
  for (const raft::Progress& peer : *leader.progress()) {
    const bool follows =
        !peer.silent && peer.state != raft::Progress::State::kSnapshot;
    if (!follows && members.size() > 1) std::erase(members, peer.id);
  }
}

}  // namespace

// ---- The leader's side.

void ReplicatedKv::MakeKvSnapshot(raft::LogIndex least,
                                  KvSnapshotSender::Made made) {
  using Copy = std::shared_ptr<kv::KvSnapshot>;
  auto question = MakePendingRead<Copy>(
      [](ReadContext store, int64_t) -> absl::StatusOr<std::optional<Copy>> {
        absl::StatusOr<Copy> copy = store.kept.Copy();
        if (!copy.ok()) return copy.status();
        return *std::move(copy);
      },
      std::move(made));
  question->durable = std::max(least, raft::LogIndex(1));
  Enqueue(std::move(question));
}

// Closes all snapshots, because they hold open the store's files, which are
// about to be replaced. Calls `ended` after any read in progress has finished.
void ReplicatedKv::CloseKvSnapshots(absl::AnyInvocable<void()> ended) {
  copies_.Clear();
  for (const auto& given : std::exchange(archives_, {})) {
    if (const auto archive = given.lock()) archive->Stop();
  }
  env_.disk->Submit(
      env::Lane::kSnapshot, [](env::FileSystem&) { return absl::OkStatus(); },
      [ended = std::move(ended)](const absl::Status&) mutable { ended(); });
}

// A snapshot reads all rows, so it may be the first to find corruption.
void ReplicatedKv::OnUnreadableKvSnapshot(const absl::Status& status) {
  if (!storage::IsDamage(status)) return node_->replica()->Fail(status);
  // Every member may have the same incomplete store, so this store is set aside
  // only after another member has verified its own.
  if (kv::IsIncomplete(status)) return suspect_();
  if (phase_ == Phase::kOpen && StartOver(status)) MaybeScheduleBatch();
}

void ReplicatedKv::ServeFetch(FetchCall call, ProposeDone done) {
  copies_.Serve(std::move(call), [done = std::move(done)](
                                     absl::StatusOr<FetchReply> chunk) mutable {
    if (!chunk.ok()) return done(chunk.status());
    KeysReply reply;
    *reply.mutable_fetch() = *std::move(chunk);
    done(AnswerWith(reply.SerializeAsString()));
  });
}

void ReplicatedKv::Archive(std::string head,
                           Reply<std::shared_ptr<ByteSource>> reply) {
  MakeKvSnapshot(
      node_->state().applied(),
      [this, head = std::move(head), reply = std::move(reply)](
          absl::StatusOr<std::shared_ptr<kv::KvSnapshot>> copy) mutable {
        if (!copy.ok()) return reply(copy.status());
        const auto archive = std::make_shared<KvBackupStream>(
            env_, std::move(head), *std::move(copy), [this] { suspect_(); });
        std::erase_if(archives_,
                      [](const auto& given) { return given.expired(); });
        archives_.push_back(archive);
        reply(archive);
      });
}

// ---- The follower's side.

// Sends the call through the replica, because `Node` forwards calls only for
// members. A server that was added again learns that it is a member only after
// it has caught up.
void ReplicatedKv::Fetch(
    FetchCall fetch,
    absl::AnyInvocable<void(absl::StatusOr<FetchReply>)> done) {
  KeysCall call;
  *call.mutable_fetch() = std::move(fetch);
  LeaderCall asked;
  asked.set_keys(call.SerializeAsString());
  ProposeDone on_answer =
      [this, done = std::move(done)](absl::StatusOr<Applied> answer) mutable {
        absl::StatusOr<FetchReply> reply = FetchReplyIn(std::move(answer));
        if (!reply.ok()) ++asked_others_;
        done(std::move(reply));
      };
  std::vector<raft::NodeId> others = OtherMembers();
  if (node_->raft()->role() != raft::Role::kLeader || others.empty()) {
    return node_->replica()->Ask(asked.SerializeAsString(),
                                 std::move(on_answer));
  }
  LeaveOutUnlikely(*node_->raft(), others);
  node_->replica()->AskFollower(others[asked_others_ % others.size()],
                                asked.SerializeAsString(),
                                std::move(on_answer));
}

KvSnapshotReceiver::Hooks ReplicatedKv::FetchHooks() {
  return {
      .ask =
          [this](FetchCall fetch,
                 absl::AnyInvocable<void(absl::StatusOr<FetchReply>)> done) {
            Fetch(std::move(fetch), std::move(done));
          },
      .received =
          [this](raft::LogIndex applied) {
            // The store may have caught up from the log in the meantime.
            adopt_ = applied > applied_;
            MaybeScheduleBatch();
          },
      .fail = [this](const absl::Status& s) { node_->replica()->Fail(s); },
  };
}

// After a Raft snapshot is installed, the log has no earlier entries, so the
// store must first be durable up to the snapshot's index. The state in the
// snapshot shows whether the key store was in use.
absl::StatusOr<bool> ReplicatedKv::CanFollow(
    const storage::Snapshot& snapshot) {
  if (!asked_about_.has_value() || asked_about_->first != snapshot.last) {
    fsm::ClusterState state = node_->state().MakeEmpty();
    const bool has_keys = state.RestoreSnapshot(snapshot.state).ok() &&
                          state.keys_since().value() != 0;
    asked_about_.emplace(snapshot.last,
                         has_keys ? snapshot.last.index : raft::LogIndex());
  }
  const raft::LogIndex needed = asked_about_->second;
  if (needed <= durable_) return true;
  Use();
  // Do not start a transfer while a received snapshot awaits installation,
  // because both use the same directory.
  if (phase_ == Phase::kOpen && !adopt_) {
    if (needed <= applied_) {
      flush_ = dirty_ = true;
    } else {
      fetch_.Want(needed);
    }
  }
  MaybeScheduleBatch();
  if (!fetch_.lacks_room()) return false;
  return absl::ResourceExhaustedError("there is no room for the keys");
}

// Returns true if the store cannot be rebuilt from the log alone.
bool ReplicatedKv::LogLacksRows() const {
  const raft::LogIndex since = node_->state().keys_since();
  return since.value() != 0 && since <= node_->raft()->log().start().index;
}

// Returns true if the store was lost and is now behind the start of the log.
bool ReplicatedKv::LacksRows() const {
  return phase_ == Phase::kOpen && node_->raft() != nullptr && LogLacksRows() &&
         fed_ < node_->raft()->log().start().index;
}

bool ReplicatedKv::IsOnlyVoter() const {
  const raft::NodeId self = node_->raft()->id();
  const raft::Configuration& configuration = node_->raft()->configuration();
  const auto is_self = [self](raft::NodeId voter) { return voter == self; };
  return configuration.IsVoter(self) &&
         std::all_of(configuration.voters.begin(), configuration.voters.end(),
                     is_self) &&
         std::all_of(configuration.outgoing.begin(),
                     configuration.outgoing.end(), is_self);
}

std::vector<raft::NodeId> ReplicatedKv::OtherMembers() const {
  std::vector<raft::NodeId> members = node_->raft()->configuration().Members();
  std::erase(members, node_->raft()->id());
  return members;
}

// Schedules rebuilding a corrupt store from the log or from another server. If
// neither is possible, leaves the store in place for an operator, stops the
// server and returns false.
bool ReplicatedKv::StartOver(const absl::Status& damage) {
  if (LogLacksRows() && OtherMembers().empty()) {
    node_->replica()->Fail(absl::DataLossError(absl::StrCat(
        damage.message(), "; there is no other server to take them from")));
    return false;
  }
  env_.logger->Write(LogLevel::kError, "keys",
                     absl::StrCat(damage.message(), "; begun anew"));
  needs_reset_ = true;
  phase_ = Phase::kClosed;
  has_more_work_ = false;
  flushed_.reset();
  // Prevent log compaction until the store has been rebuilt.
  applied_ = durable_ = {};
  env_.loop->Cancel(std::exchange(retry_timer_, 0));
  return true;
}

void ReplicatedKv::FetchMissing() {
  if (!LacksRows() || adopt_) return;
  const raft::Raft& raft = *node_->raft();
  const bool has_others = !OtherMembers().empty();
  // During a membership change only new voters can take over, and they may be
  // waiting for a snapshot themselves.
  const bool may_lack_heir = IsOnlyVoter() || raft.configuration().IsJoint();
  if (raft.role() != raft::Role::kLeader || (may_lack_heir && has_others)) {
    return fetch_.Want(raft.log().start().index);
  }
  fetch_.Stop();
  if (has_others) return TransferLeadership();
  node_->replica()->Fail(
      absl::DataLossError(absl::StrCat(place_.rows(),
                                       " has lost keys, and there is no other "
                                       "server to take them from")));
}

// Tries each voter in turn, because the next leader may also have lost its
// store or may be unable to lead.
void ReplicatedKv::TransferLeadership() {
  if (transfer_timer_ != 0) return;
  std::vector<const raft::Progress*> heirs;
  for (const raft::Progress& peer : *node_->raft()->progress()) {
    const bool votes = node_->raft()->configuration().IsVoter(peer.id);
    if (votes && !peer.silent) heirs.push_back(&peer);
  }
  std::stable_sort(
      heirs.begin(), heirs.end(),
      [](const auto* a, const auto* b) { return a->match > b->match; });
  if (!heirs.empty()) {
    const raft::Progress& heir = *heirs[transfer_attempts_++ % heirs.size()];
    node_->TransferLeadership(heir.id).IgnoreError();
  }
  transfer_timer_ =
      env_.loop->After(node_->options().raft.election_timeout * 2, [this] {
        transfer_timer_ = 0;
        FetchMissing();
      });
}

}  // namespace jaco::server
