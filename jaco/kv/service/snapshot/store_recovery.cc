#include "jaco/kv/service/snapshot/store_recovery.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/kv/service/keys_reply.h"
#include "jaco/kv/service/snapshot/chunk_prefetcher.h"
#include "jaco/raft/raft.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/server/replica/forwarder.h"

namespace jaco::server {
namespace {

absl::StatusOr<FetchReply> FetchReplyIn(absl::StatusOr<Applied> answer) {
  if (!answer.ok()) return answer.status();
  if (!answer->result.status.ok()) return answer->result.status;
  absl::StatusOr<KeysReply> reply = DecodeReply(answer->result.reply);
  if (!reply.ok()) return reply.status();
  return std::move(*reply->mutable_fetch());
}

// After this many attempts to hand over leadership, a server without keys
// fetches them as the leader. The only member that has them may be unable to
// lead, and unable to catch up until the leader has keys.
constexpr int kHandoversMax = 3;

// Removes members that are unresponsive or, unless `keeps_lagging`, waiting for
// a snapshot, because a call to them would time out. Keeps at least one member.
void RemoveUnavailable(const raft::Raft& leader, bool keeps_lagging,
                       std::vector<raft::NodeId>& members) {
  for (const raft::Progress& peer : *leader.progress()) {
    const bool follows =
        !peer.silent &&
        (keeps_lagging || peer.state != raft::Progress::State::kSnapshot);
    if (!follows && members.size() > 1) std::erase(members, peer.id);
  }
}

}  // namespace

StoreRecovery::StoreRecovery(Node* node, LocalStore* store)
    : node_(node),
      env_(node->env()),
      store_(store),
      receiver_(env_, store->dir(), store->factory(), ReceiverHooks()) {}

void StoreRecovery::Reset() {
  receiver_.Stop();
  handovers_ = 0;
  last_snapshot_.reset();
  deferred_ = {};
  env_.loop->Cancel(std::exchange(transfer_timer_, 0));
}

KvSnapshotReceiver::Hooks StoreRecovery::ReceiverHooks() {
  auto prefetcher = std::make_unique<ChunkPrefetcher>(
      env_, node_->options().raft.election_timeout / 4,
      std::bind_front(&StoreRecovery::Fetch, this));
  return {
      .ask =
          [this, prefetcher = std::move(prefetcher)](
              const FetchCall& fetch, ChunkPrefetcher::Done done) {
            prefetcher->Fetch(fetch,
                              [this, done = std::move(done)](
                                  absl::StatusOr<FetchReply> reply) mutable {
                                if (!reply.ok()) ++failed_fetches_;
                                done(std::move(reply));
                              });
          },
      .received =
          [this](raft::LogIndex applied) {
            handovers_ = 0;
            store_->InstallSnapshot(applied);
          },
      .fail = [this](const absl::Status& s) { node_->replica()->Fail(s); },
  };
}

// Sends the call through the replica, because `Node` forwards calls only for
// members. A server that was added again learns that it is a member only after
// it has caught up.
void StoreRecovery::Fetch(
    FetchCall fetch,
    absl::AnyInvocable<void(absl::StatusOr<FetchReply>)> done) {
  KeysCall call;
  *call.mutable_fetch() = std::move(fetch);
  LeaderCall request;
  request.set_keys(call.SerializeAsString());
  ProposeDone on_answer =
      [done = std::move(done)](absl::StatusOr<Applied> answer) mutable {
        done(FetchReplyIn(std::move(answer)));
      };
  std::vector<raft::NodeId> others = OtherMembersOf(*node_->raft());
  if (node_->raft()->role() != raft::Role::kLeader || others.empty()) {
    return node_->replica()->Ask(request.SerializeAsString(),
                                 std::move(on_answer));
  }
  RemoveUnavailable(*node_->raft(), handovers_ >= kHandoversMax, others);
  node_->replica()->AskFollower(others[failed_fetches_ % others.size()],
                                request.SerializeAsString(),
                                std::move(on_answer));
}

// After a Raft snapshot is installed, the log has no earlier entries, so the
// store must first be durable up to the snapshot's index. The state in the
// snapshot shows whether the key store was in use.
absl::StatusOr<bool> StoreRecovery::CanFollow(
    const storage::Snapshot& snapshot) {
  if (!last_snapshot_.has_value() || last_snapshot_->first != snapshot.last) {
    const bool has_keys = fsm::SnapshotUsesKeys(snapshot.state);
    last_snapshot_.emplace(snapshot.last,
                           has_keys ? snapshot.last.index : raft::LogIndex());
  }
  const raft::LogIndex needed = last_snapshot_->second;
  if (needed <= store_->durable()) return true;
  store_->Use();
  Reach(needed);
  store_->MaybeScheduleBatch();
  if (!receiver_.lacks_space()) return false;
  return absl::ResourceExhaustedError(
      "there is no disk space for the key store");
}

void StoreRecovery::Reach(raft::LogIndex needed) {
  // Do not start a transfer while a received snapshot awaits installation,
  // because both use the same directory.
  if (store_->lifecycle().has_snapshot()) return;
  if (!store_->lifecycle().is_open()) {
    deferred_ = needed;
  } else if (needed <= store_->cursor().applied()) {
    store_->flushes().FlushNow();
  } else {
    receiver_.Want(needed);
  }
}

void StoreRecovery::OnOpened() {
  const raft::LogIndex needed = std::exchange(deferred_, {});
  if (needed > std::max(store_->durable(), node_->raft()->commit()))
    Reach(needed);
  FetchMissing();
}

bool StoreRecovery::IsOnlyVoter() const {
  const raft::NodeId self = node_->raft()->id();
  const raft::Configuration& configuration = node_->raft()->configuration();
  const auto is_self = [self](raft::NodeId voter) { return voter == self; };
  return configuration.IsVoter(self) &&
         std::all_of(configuration.voters.begin(), configuration.voters.end(),
                     is_self) &&
         std::all_of(configuration.outgoing.begin(),
                     configuration.outgoing.end(), is_self);
}

void StoreRecovery::FetchMissing() {
  if (!store_->NeedsSnapshot() || store_->lifecycle().has_snapshot()) return;
  const raft::Raft& raft = *node_->raft();
  const bool has_others = !OtherMembersOf(*node_->raft()).empty();
  // During a membership change, only voters of the new configuration can take
  // over leadership, and they may be waiting for a snapshot themselves.
  const bool may_lack_successor = IsOnlyVoter() ||
                                  raft.configuration().IsJoint() ||
                                  handovers_ >= kHandoversMax;
  if (raft.role() != raft::Role::kLeader ||
      (may_lack_successor && has_others)) {
    return receiver_.Want(raft.log().start().index);
  }
  receiver_.Stop();
  if (has_others) return TransferLeadership();
  node_->replica()->Fail(absl::DataLossError(absl::StrCat(
      store_->dir().rows(),
      " has lost keys, and there is no other server to fetch the keys from")));
}

void StoreRecovery::TransferLeadership() {
  if (transfer_timer_ != 0) return;
  ++handovers_;
  node_->replica()->TransferLeadership(TransferReason::kLostKeys);
  transfer_timer_ =
      env_.loop->After(node_->options().raft.election_timeout * 2, [this] {
        transfer_timer_ = 0;
        FetchMissing();
      });
}

}  // namespace jaco::server
