#include "jaco/sim/cluster/world/checkers/message_promises.h"

#include <algorithm>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/raft/describe.h"
#include "jaco/raft/quorum.h"

namespace jaco::sim {
namespace {

constexpr absl::string_view kMessagePromises = "message_promises";

std::string VoteText(const raft::HardState& state) {
  return absl::StrCat("term ", state.term.value(), " vote ",
                      state.voted_for.value());
}

void ReportPromise(const raft::Observation& server, absl::string_view what,
                   Findings& findings) {
  findings.Report(kMessagePromises,
                  absl::StrCat("server ", server.id.value(), " in term ",
                               server.hard_state.term.value(), " ", what));
}

}  // namespace

void MessagePromises::OnSend(const raft::Observation& sender, raft::NodeId to,
                             const raft::Message& message,
                             raft::LogIndex committed, Findings& findings) {
  ++sent_;
  const Sending at{sender, to, committed, findings};
  std::visit([&](const auto& kind) { Handle(at, kind); }, message);
}

bool MessagePromises::StandsForTransfer(raft::NodeId candidate) const {
  const auto found = candidacies_.find(candidate);
  return found != candidacies_.end() && found->second.transfer;
}

MessagePromises::Said& MessagePromises::SaidIn(raft::Term term,
                                               const Link& link) {
  Said& said = said_[link];
  if (said.term != term) said = {.term = term};
  return said;
}

raft::LogIndex MessagePromises::MatchOf(const Link& link, raft::Term term,
                                        raft::LogIndex session) const {
  const auto said = said_.find(link);
  if (said == said_.end() || said->second.term != term) return {};
  for (const auto& [in, match] : said->second.matches) {
    if (in == session) return match;
  }
  return {};
}

raft::LogIndex MessagePromises::LongestMatch(const Link& link,
                                             raft::Term term) const {
  raft::LogIndex longest;
  const auto said = said_.find(link);
  if (said == said_.end() || said->second.term != term) return longest;
  for (const auto& match : said->second.matches) {
    longest = std::max(longest, match.second);
  }
  return longest;
}

// ---- Checks that each promise sent is true.

void MessagePromises::Handle(const Sending& at,
                             const raft::RequestVoteRequest& request) {
  if (request.pre_vote) return;
  const raft::Observation& sender = at.sender;
  if (sender.durable_hard_state != raft::HardState{request.term, sender.id}) {
    ReportPromise(sender, "requests votes before its own vote is on disk",
                  at.findings);
  }
  if (request.transfer > 0 &&
      !told_.contains({sender.id, request.term.Previous(), request.transfer})) {
    ReportPromise(
        sender,
        "campaigns for a leadership transfer that the leader did not request",
        at.findings);
  }
  candidacies_[sender.id] = {request.term, request.last, request.transfer > 0};
}

void MessagePromises::Handle(const Sending& at,
                             const raft::RequestVoteResponse& response) {
  if (response.pre_vote || !response.granted) return;
  const raft::Observation& sender = at.sender;
  if (sender.durable_hard_state != raft::HardState{response.term, at.to}) {
    ReportPromise(
        sender,
        absl::StrCat("votes for ", at.to.value(), " with ",
                     VoteText(sender.durable_hard_state), " on its disk"),
        at.findings);
  }
  const Candidacy& candidacy = candidacies_[at.to];
  // A vote may be sent after the candidate has already won. The voter may have
  // the new leader's entries by then, so the logs are not compared in that
  // case.
  if (candidacy.term == response.term && sender.leader != at.to &&
      !raft::AtLeastAsUpToDate(candidacy.last, sender.last)) {
    ReportPromise(sender,
                  absl::StrCat("has a log up to ", raft::Describe(sender.last),
                               " but votes for a log up to ",
                               raft::Describe(candidacy.last)),
                  at.findings);
  }
  SaidIn(response.term, {sender.id, at.to}).vote = true;
}

void MessagePromises::Handle(const Sending& at,
                             const raft::AppendEntriesResponse& response) {
  const raft::Observation& sender = at.sender;
  // A response without a session only announces a later term. It does not
  // replace an earlier response.
  if (response.session > raft::LogIndex()) {
    answered_[{sender.id, at.to}] = {response.term, sent_};
  }
  leases_ = leases_ || response.promise > Duration();
  const bool promises = response.success || response.promise > Duration();
  if (promises && sender.durable_hard_state.term != response.term) {
    ReportPromise(sender, "promises in a term that is not on its disk",
                  at.findings);
  }
  if (!response.success) return;
  if (response.match > sender.durable) {
    ReportPromise(sender,
                  absl::StrCat("acknowledges entry ", response.match.value(),
                               ", but its log is only durable up to ",
                               sender.durable.value()),
                  at.findings);
  }
  NoteMatch(at, response);
}

void MessagePromises::NoteMatch(const Sending& at,
                                const raft::AppendEntriesResponse& response) {
  const raft::Observation& sender = at.sender;
  Said& said = SaidIn(response.term, {sender.id, at.to});
  const auto found = std::find_if(
      said.matches.begin(), said.matches.end(),
      [&](const auto& match) { return match.first == response.session; });
  if (found == said.matches.end()) {
    said.matches.emplace_back(response.session, response.match);
  } else {
    found->second = std::max(found->second, response.match);
  }
  Acknowledged& kept = acknowledged_[sender.id];
  if (kept.term == response.term && kept.last.index >= response.match) return;
  const auto term = sender.log->TermAt(response.match);
  if (term.has_value()) kept = {response.term, {*term, response.match}};
}

// A leader that is forced to step down is already a follower at this point and
// picks the most up-to-date voter, so only current leaders are checked.
void MessagePromises::Handle(const Sending& at,
                             const raft::TimeoutNow& request) {
  const raft::Observation& sender = at.sender;
  told_.insert({at.to, request.term, request.transfer});
  if (sender.role != raft::Role::kLeader) return;
  const raft::LogIndex match = LongestMatch({at.to, sender.id}, request.term);
  if (match >= sender.last.index) return;
  ReportPromise(sender,
                absl::StrCat("transfers leadership to ", at.to.value(),
                             ", whose log only reaches ", match.value(),
                             ", not ", sender.last.index.value()),
                at.findings);
}

void MessagePromises::Handle(const Sending& at,
                             const raft::ReadIndexRequest& request) {
  reads_[{at.sender.id, request.id}] = {at.committed, sent_};
}

// Checks that a read sees every entry that was committed on any server when the
// read was requested (§6.4).
void MessagePromises::Handle(const Sending& at,
                             const raft::ReadIndexResponse& response) {
  const auto asked = reads_.find({at.to, response.id});
  if (asked == reads_.end()) return;
  if (response.success && !leases_ &&
      !HeardFromQuorum(at.sender, asked->second.at)) {
    ReportPromise(at.sender,
                  absl::StrCat("answers a read of ", at.to.value(),
                               " without having heard from a quorum since"),
                  at.findings);
  }
  if (response.success && response.index < asked->second.committed) {
    ReportPromise(at.sender,
                  absl::StrCat("lets a read of ", at.to.value(),
                               " see the log to ", response.index.value(),
                               "; entry ", asked->second.committed.value(),
                               " was committed before the read was requested"),
                  at.findings);
  }
  reads_.erase(asked);
}

// Checks that only committed entries are relayed. The leader may have committed
// them in the current event.
void MessagePromises::Handle(const Sending& at, const raft::Relay& relay) {
  const raft::LogIndex last = relay.previous.index + relay.entries.size();
  if (last <= std::max(at.committed, at.sender.commit.index)) return;
  ReportPromise(
      at.sender,
      absl::StrCat("relays entry ", last.value(), ", which is not committed"),
      at.findings);
}

bool MessagePromises::HeardFromQuorum(const raft::Observation& leader,
                                      uint64_t at) const {
  std::vector<raft::NodeId> heard = {leader.id};
  for (const raft::NodeId member : leader.configuration->Members()) {
    const auto answer = answered_.find({member, leader.id});
    if (answer == answered_.end()) continue;
    const auto& [term, sent] = answer->second;
    if (term == leader.hard_state.term && sent > at) heard.push_back(member);
  }
  return raft::CountVotes(*leader.configuration, heard, {}) ==
         raft::VoteResult::kWon;
}

void MessagePromises::CheckSnapshot(const raft::Observation& sender,
                                    const raft::EntryId& last,
                                    Findings& findings) {
  if (sender.log->Contains(last)) return;
  ReportPromise(sender,
                absl::StrCat("sends a snapshot to ", raft::Describe(last),
                             ", but its log goes from ",
                             raft::Describe(sender.log->start()), " to ",
                             raft::Describe(sender.last)),
                findings);
}

// ---- Checks that servers count only promises that were sent to them.

void MessagePromises::Check(const NodeView& view, Findings& findings) {
  CheckKept(view, findings);
  if (view.at.role != raft::Role::kLeader) return;
  if (led_[view.node] != view.at.hard_state.term) CheckElection(view, findings);
  led_[view.node] = view.at.hard_state.term;
  CheckProgress(view, findings);
}

void MessagePromises::CheckElection(const NodeView& view, Findings& findings) {
  const raft::Term term = view.at.hard_state.term;
  std::vector<raft::NodeId> voters = {view.at.id};
  for (const raft::NodeId member : view.configuration->Members()) {
    const auto said = said_.find({member, view.at.id});
    if (said == said_.end() || said->second.term != term) continue;
    if (said->second.vote) voters.push_back(member);
  }
  if (raft::CountVotes(*view.configuration, voters, {}) ==
      raft::VoteResult::kWon) {
    return;
  }
  ReportPromise(view.at,
                absl::StrCat("leads with the votes of ", voters.size(), " of ",
                             raft::Describe(*view.configuration)),
                findings);
}

void MessagePromises::CheckProgress(const NodeView& view,
                                    Findings& findings) const {
  for (const raft::Progress& peer : *view.at.peers) {
    if (peer.match == raft::LogIndex()) continue;
    const raft::LogIndex said =
        MatchOf({peer.id, view.at.id}, view.at.hard_state.term, peer.session);
    if (peer.match <= said) continue;
    ReportPromise(view.at,
                  absl::StrCat("counts ", peer.id.value(), " for entry ",
                               peer.match.value(), ", which acknowledged ",
                               said.value(), " since it joined"),
                  findings);
  }
}

void MessagePromises::CheckKept(const NodeView& view, Findings& findings) {
  const auto found = acknowledged_.find(view.at.id);
  if (found == acknowledged_.end()) return;
  // Disk corruption can destroy any entry. DurableLog checks that case.
  if (view.damaged || view.at.repairing) {
    acknowledged_.erase(found);
    return;
  }
  const Acknowledged& kept = found->second;
  if (kept.term != view.at.hard_state.term ||
      kept.last.index <= view.log->start().index ||
      view.log->Contains(kept.last)) {
    return;
  }
  ReportPromise(view.at,
                absl::StrCat("acknowledged entry ", raft::Describe(kept.last),
                             " but no longer has it"),
                findings);
}

}  // namespace jaco::sim
