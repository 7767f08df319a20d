// A message or a sync costs about the same for one entry as for a hundred. So a
// busy leader sends each batch immediately only to the fastest quorum, which is
// what clients wait for. Messages to the other peers are batched for up to
// Options::linger. To the protocol this looks like network delay, so safety
// does not depend on this file. See docs/internals/decisions/0025-linger.md.

#include <algorithm>

#include "jaco/raft/quorum.h"
#include "jaco/raft/raft.h"

namespace jaco::raft {

void Raft::Hurry(Instant now, NodeId peer) {
  Progress* progress = FindPeer(peer);
  if (progress == nullptr) return;
  progress->hurried_until = now + options_.heartbeat_interval;
  ServeDirectly(*progress);
}

// Returns true if messages may be delayed. They are never delayed during
// membership changes and leadership transfers, which are rare and affect all
// peers.
bool Raft::MayLinger() const {
  const auto* leader = std::get_if<Leader>(&state_);
  return leader != nullptr && options_.linger > Duration() &&
         now_ < leader->linger.deadline && !leader->transfer.has_value() &&
         !leader->peers.empty() && configurations_.index() <= commit_;
}

// Returns true if new entries should be held back. They cannot be written
// locally until the previous batch is durable, so they need not be sent before
// then.
bool Raft::GathersEntries() const {
  if (!MayLinger()) return false;
  const LogIndex sent = std::get<Leader>(state_).linger.last;
  return sent < log_.last().index && durability_.index() < sent;
}

// Starts a new batch. Returns false if there is nothing new to send.
bool Raft::BeginBatch() {
  auto& leader = std::get<Leader>(state_);
  Linger& linger = leader.linger;
  if (linger.last == log_.last().index && linger.round == leader.round) {
    return false;
  }
  linger.last = log_.last().index;
  linger.round = leader.round;
  linger.busy = now_ < linger.calm_at;
  linger.calm_at = now_ + options_.linger;
  return true;
}

void Raft::SendUrgentAppends() {
  auto& leader = std::get<Leader>(state_);
  Linger& linger = leader.linger;
  const Instant deadline = std::min(linger.deadline, now_ + options_.linger);
  if (GathersEntries() && linger.round == leader.round) {
    linger.deadline = deadline;
    return;
  }
  // Send a batch to all peers shortly before the deadline, to find the fastest.
  const bool is_race = BeginBatch() && deadline - now_ < options_.linger / 4;
  const bool spares = linger.busy && !is_race && MayLinger();
  linger.deadline = Instant::Never();
  for (Progress& peer : leader.peers) {
    if (peer.relayed && !peer.message_due) continue;
    if (!spares || IsUrgent(peer)) {
      SendAppendsTo(peer);
    } else if (peer.message_due || MayStreamTo(peer)) {
      linger.deadline = deadline;
    }
  }
}

// Returns true if this server and the peers that satisfy `counts` form a
// quorum.
template <typename Predicate>
bool Raft::IsQuorumWith(Predicate counts) const {
  const auto& peers = std::get<Leader>(state_).peers;
  return ReachedByQuorum<bool>(configuration(), [&](NodeId voter) {
    return voter == id() ||
           counts(*std::partition_point(
               peers.begin(), peers.end(),
               [voter](const Progress& peer) { return peer.id < voter; }));
  });
}

bool Raft::IsInFastestMemberQuorum(const Progress& peer) const {
  return member_quorum_.Counts(peer.id) &&
         !member_quorum_.IsMet(configuration(), [&](NodeId other) {
           return other == id() ||
                  ProgressOf(other)->quick_answer > peer.quick_answer;
         });
}

bool Raft::IsUrgent(const Progress& peer) const {
  if (peer.state != Progress::State::kReplicate || peer.departing ||
      now_ < peer.hurried_until) {
    return true;
  }
  // A larger batch would gain little and make the peer appear to lag.
  constexpr size_t kUnsentMax = 128;
  const uint64_t unsent = log_.last().index.Next() - peer.next;
  if (unsent >= std::min(kUnsentMax, options_.append_entries_max)) return true;
  if (unsent > 0 && IsInFastestMemberQuorum(peer)) return true;
  const bool has_news =
      unsent > 0 || peer.round_sent < std::get<Leader>(state_).round;
  return has_news && configuration().IsVoter(peer.id) &&
         !IsQuorumWith([&peer](const Progress& other) {
           return other.quick_answer > peer.quick_answer;
         });
}

// Records whether `peer` is among the fastest. Must be called before `response`
// is applied to `peer`. Acknowledged entries take precedence over read rounds,
// because a server with a hung disk still confirms rounds quickly.
void Raft::NoteQuickAnswer(Progress& peer,
                           const AppendEntriesResponse& response) {
  if (options_.linger <= Duration() || !response.success) return;
  const bool has_all = response.match >= commit_;
  const bool is_quick = response.match > std::max(peer.match, commit_) ||
                        (has_all && peer.inflights.empty() &&
                         !IsQuorumWith([&response](const Progress& other) {
                           return other.acknowledged_round >= response.round;
                         }));
  if (is_quick) peer.quick_answer = ++std::get<Leader>(state_).linger.answers;
}

}  // namespace jaco::raft
