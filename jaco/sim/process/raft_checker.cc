#include "jaco/sim/process/raft_checker.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

bool StaysLeader(const RaftNodeState& before, const RaftNodeState& state) {
  return before.leader && state.leader && before.term == state.term;
}

}  // namespace

void RaftChecker::Check(uint64_t node, const RaftNodeState& state,
                        EntryAt entry_at) {
  JACO_CHECK(state.snapshot_index <= state.last_index);
  NoteTerm(node, state.term);
  Node& seen = nodes_[node];
  CheckVote(node, state);
  if (state.leader && !StaysLeader(seen.state, state)) {
    CheckElection(node, state, entry_at);
  }
  CheckLog(node, seen, state, entry_at);
  CheckCounters(node, seen.state, state);
  if (state.leader && state.voters > 0) CheckCommitRule(node, state, entry_at);
  const uint64_t first = std::max(seen.state.commit, state.snapshot_index) + 1;
  for (uint64_t i = first; i <= std::min(state.commit, state.last_index); ++i) {
    CheckCommitted(i, {node, entry_at(i), state.term});
  }
  seen.state = state;
}

void RaftChecker::CheckCounters(uint64_t node, const RaftNodeState& before,
                                const RaftNodeState& state) {
  const auto check = [&](const char* name, uint64_t old, uint64_t now) {
    if (now >= old) return;
    findings_.Report("monotonicity",
                     absl::StrCat("the ", name, " of node ", node,
                                  " decreases from ", old, " to ", now));
  };
  check("term", before.term, state.term);
  check("commit index", before.commit, state.commit);
  check("applied index", before.applied, state.applied);
  if (state.applied <= state.commit && state.commit <= state.last_index) return;
  findings_.Report(
      "core_invariants",
      absl::StrCat("node ", node,
                   " violates applied <= commit <= last index with ",
                   state.applied, ", ", state.commit, ", ", state.last_index));
}

// Forgetting a term is allowed until the node has acted in it. If a violation
// follows, it is the likely cause.
void RaftChecker::NoteTerm(uint64_t node, uint64_t term) {
  const uint64_t before = std::exchange(last_terms_[node], term);
  if (term >= before || nodes_.contains(node)) return;
  forgotten_term_ = absl::StrCat("; node ", node, " restarted in term ", term,
                                 " after it had reached term ", before);
}

void RaftChecker::CheckVote(uint64_t node, const RaftNodeState& state) {
  if (state.vote == 0) return;
  const uint64_t first =
      votes_.try_emplace({node, state.term}, state.vote).first->second;
  if (first == state.vote) return;
  findings_.Report(
      "durable_vote",
      absl::StrCat("node ", node, " votes for nodes ", first, " and ",
                   state.vote, " in term ", state.term, forgotten_term_));
}

void RaftChecker::CheckElection(uint64_t node, const RaftNodeState& state,
                                EntryAt entry_at) {
  const uint64_t first = leaders_.try_emplace(state.term, node).first->second;
  if (first != node) {
    findings_.Report(
        "election_safety",
        absl::StrCat("nodes ", first, " and ", node, " lead in term ",
                     state.term, forgotten_term_));
  }
  for (const auto& [index, committed] : committed_) {
    // Delayed votes can elect a leader after a later term has committed more.
    if (index <= state.snapshot_index || committed.term >= state.term) continue;
    if (index <= state.last_index && entry_at(index) == committed.entry) {
      continue;
    }
    return findings_.Report(
        "leader_completeness",
        absl::StrCat("node ", node, " leads in term ", state.term,
                     " without entry ", index, " of term ",
                     committed.entry.term, ", which node ", committed.node,
                     " committed in term ", committed.term));
  }
}

void RaftChecker::CheckLog(uint64_t node, Node& seen,
                           const RaftNodeState& state, EntryAt entry_at) {
  if (state.last_index < seen.state.last_index) {
    CheckRemoval(node, seen.state, state, state.last_index + 1);
    seen.log.erase(seen.log.upper_bound(state.last_index), seen.log.end());
  }
  for (uint64_t i = state.last_index; i > state.snapshot_index; --i) {
    const RaftLogEntry entry = entry_at(i);
    const auto [old, added] = seen.log.try_emplace(i, entry);
    if (old->second != entry) {
      CheckRemoval(node, seen.state, state, i);
      old->second = entry;
    } else if (!added && i < state.changed_from.value_or(i + 1)) {
      return;
    }
    KnownEntry known{node, entry.digest, std::nullopt};
    if (i - 1 > state.snapshot_index) {
      known.previous_term = entry_at(i - 1).term;
    }
    CheckMatching(i, entry.term, known);
  }
}

void RaftChecker::CheckRemoval(uint64_t node, const RaftNodeState& before,
                               const RaftNodeState& state, uint64_t index) {
  if (index <= before.commit) {
    findings_.Report(
        "committed_immutable",
        absl::StrCat("node ", node, " removes or replaces committed entry ",
                     index));
  } else if (StaysLeader(before, state)) {
    findings_.Report(
        "leader_append_only",
        absl::StrCat("node ", node, " removes or replaces entry ", index,
                     " while it leads in term ", state.term));
  }
}

// By induction, equal contents and equal previous terms imply equal prefixes.
void RaftChecker::CheckMatching(uint64_t index, uint64_t term,
                                const KnownEntry& entry) {
  KnownEntry& first = entries_.try_emplace({index, term}, entry).first->second;
  first.holders.insert(entry.node);
  if (!first.previous_term.has_value()) {
    first.previous_term = entry.previous_term;
  }
  const bool same_prefix = !entry.previous_term.has_value() ||
                           entry.previous_term == first.previous_term;
  if (same_prefix && first.digest == entry.digest) return;
  findings_.Report(
      "log_matching",
      absl::StrCat("the logs of nodes ", first.node, " and ", entry.node,
                   " differ ", same_prefix ? "in" : "before", " entry ", index,
                   " of term ", term));
}

// Finds a wrong commit at once. Losing the entry would take several more
// faults.
void RaftChecker::CheckCommitRule(uint64_t node, const RaftNodeState& state,
                                  EntryAt entry_at) {
  const uint64_t index = state.commit;
  if (index <= state.snapshot_index || index > state.last_index ||
      committed_.lower_bound(index) != committed_.end()) {
    return;
  }
  const uint64_t term = entry_at(index).term;
  const auto known = entries_.find({index, term});
  const uint64_t copies =
      known == entries_.end() ? 1 : known->second.holders.size();
  const bool majority = 2 * copies > state.voters;
  // Section 5.4.2 of the paper: a majority suffices only in the current term.
  if (copies >= state.voters || (majority && term == state.term)) return;
  findings_.Report(majority ? "commit_term" : "commit_quorum",
                   absl::StrCat("node ", node, " leads in term ", state.term,
                                " and commits entry ", index, " of term ", term,
                                ", which has reached ", copies, " of ",
                                state.voters, " voters"));
}

void RaftChecker::CheckCommitted(uint64_t index,
                                 const CommittedEntry& committed) {
  const CommittedEntry& first =
      committed_.try_emplace(index, committed).first->second;
  if (first.entry == committed.entry) return;
  findings_.Report(
      "committed_immutable",
      absl::StrCat("node ", committed.node, " commits entry ", index,
                   " of term ", committed.entry.term, ", but node ", first.node,
                   " committed a different one of term ", first.entry.term));
}

}  // namespace jaco::sim
