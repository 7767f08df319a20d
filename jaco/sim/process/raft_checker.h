// Checks the safety properties of Raft for any implementation.

#ifndef JACO_SIM_PROCESS_RAFT_CHECKER_H_
#define JACO_SIM_PROCESS_RAFT_CHECKER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

struct RaftLogEntry {
  uint64_t term = 0;
  uint64_t digest = 0;  // Any number that identifies the entry's contents.

  friend bool operator==(const RaftLogEntry&, const RaftLogEntry&) = default;
};

// The state that a node has in memory.
struct RaftNodeState {
  bool leader = false;
  uint64_t term = 0;
  // The vote in `term`, once the node has sent or counted it. Otherwise 0.
  uint64_t vote = 0;
  uint64_t commit = 0;
  uint64_t applied = 0;
  // The log has the entries after `snapshot_index`, up to `last_index`.
  uint64_t snapshot_index = 0;
  uint64_t last_index = 0;
  // The checker reads the log backwards until it finds an unchanged entry. If
  // this is set, it reads at least back to this index.
  std::optional<uint64_t> changed_from = {};
  // The number of voters that this node counts as a leader, or 0 if unknown.
  // Requires that each node shows an entry before it acknowledges the entry.
  uint64_t voters = 0;
};

// Reports election_safety, durable_vote, leader_append_only, log_matching,
// leader_completeness, committed_immutable and monotonicity. With
// RaftNodeState::voters, also reports commit_quorum and commit_term.
class RaftChecker {
 public:
  using EntryAt = absl::FunctionRef<RaftLogEntry(uint64_t index)>;

  // `findings` must outlive the checker.
  explicit RaftChecker(Findings& findings) : findings_(findings) {}

  // Forgets the node's volatile state. Call this whenever the node starts.
  void OnStart(uint64_t node) { nodes_.erase(node); }

  // Checks a node after one of its events. The cost is proportional to what has
  // changed, except that the whole log of a new leader is read.
  void Check(uint64_t node, const RaftNodeState& state, EntryAt entry_at);

 private:
  struct Node {
    RaftNodeState state;
    std::map<uint64_t, RaftLogEntry> log;
  };
  struct KnownEntry {
    uint64_t node = 0;
    uint64_t digest = 0;
    std::optional<uint64_t> previous_term;
    std::set<uint64_t> holders = {};  // The nodes that have ever had it.
  };
  struct CommittedEntry {
    uint64_t node = 0;
    RaftLogEntry entry;
    uint64_t term = 0;  // The entry was committed in this term or earlier.
  };

  void CheckCounters(uint64_t node, const RaftNodeState& before,
                     const RaftNodeState& state);
  void NoteTerm(uint64_t node, uint64_t term);
  void CheckVote(uint64_t node, const RaftNodeState& state);
  void CheckElection(uint64_t node, const RaftNodeState& state,
                     EntryAt entry_at);
  void CheckLog(uint64_t node, Node& seen, const RaftNodeState& state,
                EntryAt entry_at);
  void CheckRemoval(uint64_t node, const RaftNodeState& before,
                    const RaftNodeState& state, uint64_t index);
  void CheckMatching(uint64_t index, uint64_t term, const KnownEntry& entry);
  void CheckCommitRule(uint64_t node, const RaftNodeState& state,
                       EntryAt entry_at);
  void CheckCommitted(uint64_t index, const CommittedEntry& committed);

  Findings& findings_;
  std::map<uint64_t, Node> nodes_;
  std::map<uint64_t, uint64_t> last_terms_;  // By node, across restarts.
  // The last restart that lowered a term, as an addition to a message.
  std::string forgotten_term_;
  std::map<uint64_t, uint64_t> leaders_;  // By term.
  // By node and term.
  std::map<std::pair<uint64_t, uint64_t>, uint64_t> votes_;
  // By index and term.
  std::map<std::pair<uint64_t, uint64_t>, KnownEntry> entries_;
  std::map<uint64_t, CommittedEntry> committed_;  // By index.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_RAFT_CHECKER_H_
