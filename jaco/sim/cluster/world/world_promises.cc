// The checks that `World` runs on promises: those sent in messages, and leader
// leases, which need the clocks of both sides.

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "jaco/raft/codec.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

void World::OnSend(NodeNumber from, NodeNumber to, absl::string_view frame) {
  server::Server* server = node(from).server();
  if (server == nullptr || server->raft() == nullptr || to > servers()) return;
  const auto message = raft::DecodeMessage(frame);
  if (!message.ok()) {
    return findings_.Report("message_promises",
                            absl::StrCat("node ", from, " sends a bad frame: ",
                                         message.status().message()));
  }
  checkers_.promises().OnSend(raft::Observe(*server->raft()), IdOf(to),
                              *message, checkers_.committed().last(),
                              findings_);
  if (std::holds_alternative<raft::TimeoutNow>(*message)) {
    Tell(Occasion::kHandOver, from, to);
  }
  if (!options_.lease_reads) return;
  NotePromise(from, to, *message);
  const auto* request = std::get_if<raft::RequestVoteRequest>(&*message);
  if (request != nullptr && OnlyPromisesSpeakAgainst(from, to, *request)) {
    Tell(Occasion::kVoteRequest, from, to);
  }
}

void World::OnSendSnapshot(NodeNumber from, absl::string_view frame) {
  const server::Server* server = node(from).server();
  const auto message = raft::DecodeSnapshotMessage(frame);
  if (server == nullptr || server->raft() == nullptr || !message.ok()) return;
  if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&*message)) {
    MessagePromises::CheckSnapshot(raft::Observe(*server->raft()),
                                   chunk->id.last, findings_);
  }
}

void World::NotePromise(NodeNumber from, NodeNumber to,
                        const raft::Message& message) {
  if (const auto* vote = std::get_if<raft::RequestVoteResponse>(&message)) {
    if (vote->granted) CheckVoteKeepsPromise(from, to, vote->term);
    return;
  }
  const auto* answer = std::get_if<raft::AppendEntriesResponse>(&message);
  if (answer == nullptr || answer->promise <= Duration()) return;
  Instant& until = promised_until_[from][to];
  until = std::max(until, node(from).WorldTimeAfter(answer->promise));
}

// Returns true if the voter would vote for the candidate except that it
// promised a leader not to.
bool World::OnlyPromisesSpeakAgainst(NodeNumber candidate, NodeNumber voter,
                                     const raft::RequestVoteRequest& request) {
  const auto& seen = node(voter).last_seen();
  return seen.has_value() && AtLeastAsUpToDate(request.last, seen->last) &&
         fabric_.IsOpen(candidate, voter) &&
         CountsOn(voter, request.term) != kWorld;
}

// Returns a leader of a term before `term` that relies on a promise from
// `voter`, or kWorld if there is none.
NodeNumber World::CountsOn(NodeNumber voter, raft::Term term) {
  for (const auto& other : nodes_) {
    if (!other->up() || other->server()->raft() == nullptr) continue;
    const raft::Raft& leader = *other->server()->raft();
    if (leader.progress() == nullptr || leader.term() >= term) continue;
    for (const raft::Progress& peer : *leader.progress()) {
      if (NumberOf(peer.id) != voter) continue;
      if (peer.promised_until > other->Now()) return other->number();
    }
  }
  return kWorld;
}

// Checks that a server that grants a vote or pre-vote has no outstanding
// promise to a leader not to vote (§6.4.1).
void World::CheckVoteKeepsPromise(NodeNumber voter, NodeNumber candidate,
                                  raft::Term term) {
  if (checkers_.promises().StandsForTransfer(IdOf(candidate))) return;
  const NodeNumber leader = CountsOn(voter, term);
  if (leader == kWorld) return;
  findings_.Report("lease", absl::StrCat("node ", voter, " votes for node ",
                                         candidate, " while node ", leader,
                                         " counts on its promise not to"));
}

// Checks that a leader does not rely on a follower's promise not to vote after
// that promise has expired.
void World::CheckPromisesTo(const SimNode& leader) {
  const raft::Raft& raft = *leader.server()->raft();
  for (const raft::Progress& peer : *raft.progress()) {
    const NodeNumber from = NumberOf(peer.id);
    Instant& seen = counted_until_[leader.number()][from];
    if (seen == peer.promised_until) continue;
    seen = peer.promised_until;
    if (seen <= leader.Now()) continue;
    const Instant until = leader.WorldTimeAfter(seen - leader.Now());
    // Allow for rounding in the clocks.
    if (until <= promised_until_[from][leader.number()] + Microseconds(1)) {
      continue;
    }
    findings_.Report("lease",
                     absl::StrCat("node ", leader.number(), " counts on node ",
                                  from, " for longer than ",
                                  "that node promised not to vote for others"));
  }
}

// Checks that no node leads in a later term while another node holds a lease,
// even if the holder is paused.
void World::CheckLeases(NodeNumber leader, raft::Term term) {
  const NodeNumber seen = Leader();
  if (seen != kWorld && node(seen).last_seen()->hard_state.term > term) {
    leader = seen;
    term = node(seen).last_seen()->hard_state.term;
  }
  for (const auto& other : nodes_) {
    // Terms only grow, and a term has one leader.
    const auto& last = other->last_seen();
    const bool is_current = last.has_value() && last->hard_state.term >= term;
    if (is_current && other->number() != leader) continue;
    if (!other->HoldsLease()) continue;
    ++leases_;
    if (other->server()->raft()->term() >= term) continue;
    findings_.Report("lease", absl::StrCat("node ", other->number(),
                                           " holds a lease while node ", leader,
                                           " leads in a later term"));
  }
}

}  // namespace jaco::sim
