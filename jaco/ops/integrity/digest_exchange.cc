#include "jaco/ops/integrity/digest_exchange.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/feature.h"
#include "jaco/ops/integrity/digest_vote.h"
#include "jaco/server/leader_call.pb.h"

namespace jaco::server {
namespace {

// A member waits up to an election timeout for the requested entry to be
// applied, and polls this many times during that wait.
constexpr int kWaitSteps = 20;

void SetDigest(const std::optional<Hash128>& digest,
               DigestReply::Digest* field) {
  if (!digest.has_value()) return;
  field->set_known(true);
  field->set_high(digest->high);
  field->set_low(digest->low);
}

std::optional<Hash128> DigestIn(const DigestReply::Digest& field) {
  if (!field.known()) return std::nullopt;
  return Hash128{.high = field.high(), .low = field.low()};
}

MemberDigests DigestsIn(const absl::StatusOr<Applied>& answer) {
  DigestReply reply;
  const absl::Status status =
      answer.ok() ? answer->result.status : answer.status();
  if (!status.ok()) {
    return {.is_too_old = CodeOf(status) == ErrorCode::kValidationFailed};
  }
  if (!reply.ParseFromString(answer->result.reply)) return {};
  return {.state = DigestIn(reply.state()),
          .keys = DigestIn(reply.keys()),
          .keys_verified = reply.keys_verified(),
          .keys_copied = reply.keys_copied()};
}

// Returns true if this server leads, and has no majority until a voter has
// received a snapshot.
bool CommitsAwaitSnapshot(const raft::Raft& raft) {
  if (raft.progress() == nullptr) return false;
  const raft::Configuration& members = raft.configuration();
  size_t receiving = 0;
  size_t silent = 0;
  for (const raft::Progress& peer : *raft.progress()) {
    if (!members.IsVoter(peer.id)) continue;
    if (peer.silent) {
      ++silent;
    } else if (peer.state == raft::Progress::State::kSnapshot) {
      ++receiving;
    }
  }
  return receiving > 0 && 2 * (receiving + silent) >= members.voters.size();
}

}  // namespace

DigestExchange::DigestExchange(Node* node, ReplicatedKv* keys,
                               KeysVerified keys_verified,
                               absl::AnyInvocable<void()> on_asked)
    : node_(node),
      keys_(keys),
      keys_verified_(std::move(keys_verified)),
      on_asked_(std::move(on_asked)) {
  node_->WatchRows("", [this](raft::LogIndex, auto) { RecordState(); });
  node_->leader_calls().Handle(
      LeaderCall::kDigests, [this](const LeaderCall& call, ProposeDone done) {
        Serve(call.digests(), std::move(done));
      });
}

void DigestExchange::RecordState() {
  const fsm::ClusterState& state = node_->state();
  if (std::exchange(state_taken_at_, state.taken_at()) != state.taken_at()) {
    state_digests_.Clear();
  }
  const fsm::Digest digest = state.digest();
  state_digests_.Record(state.applied(), {digest.high, digest.low});
}

// A member reports no digest while its log is being repaired. It cannot help to
// elect a leader then, so its digest must not cause other members to discard
// their data.
bool DigestExchange::CanAnswer() const {
  return node_->CheckServing().ok() && !node_->raft()->repairing();
}

bool DigestExchange::CanCollect() const {
  return CanAnswer() && node_->HasCaughtUp() &&
         !node_->raft()->configuration().IsJoint() &&
         node_->state().Has(fsm::Feature::kDeployments);
}

void DigestExchange::Collect(
    Duration verified_within,
    absl::AnyInvocable<void(const DigestRound&)> done) {
  // The state shared by the callbacks of one round. The last callback runs
  // `done`.
  struct Collection {
    DigestRound round;
    size_t awaited = 1;
    absl::AnyInvocable<void(const DigestRound&)> done;

    void OnAnswer() {
      if (--awaited == 0) done(round);
    }
  };
  const raft::Raft& raft = *node_->raft();
  // Members remember only recent digests, so ask about the newest entry, which
  // they are least likely to have left far behind. But a leader with corrupt
  // keys cannot send a snapshot, so its repair must not depend on an entry that
  // commits only after one.
  const bool is_stalled =
      verified_within > Duration() && CommitsAwaitSnapshot(raft);
  const raft::LogIndex index = is_stalled ? raft.commit() : raft.last().index;
  const auto all = std::make_shared<Collection>(
      Collection{.round = {.index = index}, .done = std::move(done)});
  for (const raft::NodeId member : PanelOf(raft.configuration())) {
    all->round.panel[member] = {};
    if (member == raft.id()) continue;
    ++all->awaited;
    Ask(member, index, verified_within, [all, member](MemberDigests digests) {
      all->round.panel[member] = digests;
      all->OnAnswer();
    });
  }
  Sample(index, kWaitSteps, [all, self = raft.id()](MemberDigests digests) {
    all->round.own = digests;
    if (all->round.panel.contains(self)) all->round.panel[self] = digests;
    all->OnAnswer();
  });
}

void DigestExchange::Ask(raft::NodeId member, raft::LogIndex index,
                         Duration verified_within, Sampled done) {
  LeaderCall call;
  call.mutable_digests()->set_index(index.value());
  call.mutable_digests()->set_verified_within_ns(verified_within.nanoseconds());
  ProposeDone on_answer =
      [done = std::move(done)](const absl::StatusOr<Applied>& answer) mutable {
        done(DigestsIn(answer));
      };
  if (member == node_->raft()->leader()) {
    node_->replica()->Ask(call.SerializeAsString(), std::move(on_answer));
  } else {
    node_->replica()->AskFollower(member, call.SerializeAsString(),
                                  std::move(on_answer));
  }
}

void DigestExchange::Serve(const DigestCall& call, ProposeDone done) {
  on_asked_();
  Sample(
      raft::LogIndex(call.index()), kWaitSteps,
      [this, within = Nanoseconds(call.verified_within_ns()),
       done = std::move(done)](const MemberDigests& digests) mutable {
        DigestReply reply;
        SetDigest(digests.state, reply.mutable_state());
        SetDigest(digests.keys, reply.mutable_keys());
        reply.set_keys_verified(within > Duration() && keys_verified_(within));
        reply.set_keys_copied(keys_->is_unconfirmed_download());
        Applied applied;
        applied.result.reply = reply.SerializeAsString();
        done(std::move(applied));
      });
}

void DigestExchange::Sample(raft::LogIndex index, int waits_left,
                            Sampled done) {
  if (!CanAnswer()) return done({});
  const fsm::ClusterState& state = node_->state();
  if (state.applied() < index) {
    if (waits_left == 0) return done({});
    node_->env().loop->After(
        node_->options().raft.election_timeout / kWaitSteps,
        [this, index, waits_left, done = std::move(done)]() mutable {
          Sample(index, waits_left - 1, std::move(done));
        });
    return;
  }
  // If no row has changed since the state was loaded, its digest may not have
  // been recorded yet.
  RecordState();
  MemberDigests digests{.state = state_digests_.At(index)};
  const raft::LogIndex keys_since = state.keys_since();
  if (keys_since.value() == 0 || keys_since > index || !keys_->HasRows()) {
    return done(digests);
  }
  keys_->DigestAt(
      index, [digests, done = std::move(done)](
                 const absl::StatusOr<std::optional<Hash128>>& keys) mutable {
        if (keys.ok()) digests.keys = *keys;
        done(digests);
      });
}

}  // namespace jaco::server
