// When there are many learners, they relay committed entries to each other
// along a tree, so the leader's cost for a write does not grow with their
// number. Heartbeats still come from the leader. Each heartbeat checks for the
// entries relayed before the previous heartbeat, and a learner that lacks them
// is served directly like any follower. Learners therefore keep no relay state,
// and losing a relay is harmless. See docs/internals/decisions/0026-relays.md.

#include <algorithm>
#include <utility>
#include <vector>

#include "jaco/raft/raft.h"

namespace jaco::raft {
namespace {

// Limits the rate of relays, because each costs every learner a sync.
constexpr int64_t kRelaysPerHeartbeat = 4;

}  // namespace

// ---- The learner's side.

// A relay only appends to the log. Conflicts are left for the leader to
// resolve.
void Raft::Handle(Instant /*now*/, NodeId /*from*/, const Relay& relay) {
  if (relay.term != hard_state_.term) return;
  PassOn(relay, relay.onward);
  if (role() != Role::kFollower || !log_.Contains(relay.previous)) return;
  for (const EntryPtr& entry : relay.entries) {
    if (entry->id.index > log_.last().index) AppendToLog(entry);
    if (!log_.Contains(entry->id)) return;
    SetCommit(entry->id.index);
  }
}

// Splits `places` into groups and sends the relay to the first learner of each,
// which forwards it to the rest of its group. A learner that drops out does not
// affect other branches.
void Raft::PassOn(const Relay& relay, absl::Span<const NodeId> places) {
  const size_t fanout = options_.relay_fanout;
  std::vector<absl::Span<const NodeId>> branches = {places};
  while (!branches.empty()) {
    const absl::Span<const NodeId> branch = branches.back();
    branches.pop_back();
    const size_t share = (branch.size() + fanout - 1) / fanout;
    for (size_t first = 0; first < branch.size(); first += share) {
      const auto rest = branch.subspan(first + 1, share - 1);
      if (branch[first] == kNoNode) {
        branches.push_back(rest);
      } else {
        Send(branch[first], Relay{relay.term,
                                  relay.previous,
                                  relay.entries,
                                  {rest.begin(), rest.end()}});
      }
    }
  }
}

// ---- The leader's side.

bool Raft::UsesRelays() const {
  return may_relay_ && configuration().learners.size() > options_.relay_fanout;
}

// Returns true if `peer` can receive relays. It needs the latest configuration
// to know the other learners' addresses. A learner that falls behind gets no
// more relays, which bounds the data queued for it.
bool Raft::TakesRelays(const Progress& peer) const {
  // Relays carry committed entries, so they cannot help to commit one.
  if (member_quorum_.Counts(peer.id)) return false;
  const Relays& relays = std::get<Leader>(state_).relays;
  return !peer.silent && !peer.departing && !configuration().IsVoter(peer.id) &&
         peer.match >= configurations_.index() &&
         peer.match >= relays.sent_at_heartbeat.back();
}

Instant Raft::RelayDeadline() const {
  const Relays& relays = std::get<Leader>(state_).relays;
  return relays.sent < commit_ ? relays.next_at : Instant::Never();
}

void Raft::SendRelays() {
  if (now_ < RelayDeadline()) return;
  auto& leader = std::get<Leader>(state_);
  LogIndex sent = std::exchange(leader.relays.sent, commit_);
  if (!UsesRelays()) return;
  leader.relays.next_at =
      now_ + options_.heartbeat_interval / kRelaysPerHeartbeat;
  bool is_awaited = false;
  std::vector<NodeId> places;
  for (const Progress& peer : leader.peers) {
    if (peer.departing || configuration().IsVoter(peer.id)) continue;
    places.push_back(TakesRelays(peer) ? peer.id : kNoNode);
    is_awaited |= peer.relayed;
  }
  sent = std::max(sent, log_.start().index);
  while (is_awaited && sent < commit_) {
    Relay relay{.term = term(), .previous = {*log_.TermAt(sent), sent}};
    log_.CopyTo(&relay.entries, sent.Next(),
                std::min<size_t>(options_.append_entries_max, commit_ - sent),
                options_.append_bytes_max);
    sent = sent + relay.entries.size();
    PassOn(relay, places);
  }
}

// Decides which learners are served by relays. Called when a heartbeat is due
// for all peers.
void Raft::ReviewRelays() {
  auto& leader = std::get<Leader>(state_);
  auto& earlier = leader.relays.sent_at_heartbeat;
  const LogIndex arrived = std::max(earlier.front(), log_.start().index);
  std::shift_right(earlier.begin(), earlier.end(), 1);
  earlier.front() = leader.relays.sent;
  if (!UsesRelays()) return;
  for (Progress& peer : leader.peers) {
    if (peer.relayed) peer.next = std::max(peer.next, arrived.Next());
    if (!TakesRelays(peer) ||
        now_ < std::max(peer.direct_until, peer.hurried_until)) {
      ServeDirectly(peer);
    } else if (!peer.relayed) {
      SendAppendsTo(peer);
      peer.relayed = peer.state == Progress::State::kReplicate &&
                     peer.next > leader.relays.sent;
    }
  }
}

// Stops relaying to `peer`. Assumes that it has the relayed entries that were
// since compacted, to avoid sending a needless snapshot.
void Raft::ServeDirectly(Progress& peer) {
  if (!std::exchange(peer.relayed, false)) return;
  peer.direct_until = now_ + options_.election_timeout;
  peer.next = std::max(peer.next, log_.start().index.Next());
  peer.message_due = true;
  dirty_ = true;
}

}  // namespace jaco::raft
