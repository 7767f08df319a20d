// Checks the promises, such as votes and acknowledgements, that Raft messages
// carry. A server must persist a promise before sending it (figure 3.1, §3.8),
// and a server may only count promises that were sent to it.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_MESSAGE_PROMISES_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_MESSAGE_PROMISES_H_

#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "jaco/raft/message.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"

namespace jaco::sim {

class MessagePromises {
 public:
  // Checks a message against the state of `sender` at the time of sending.
  // Messages that carry entries promise nothing and may be skipped. `committed`
  // is the last index that any server has committed.
  void OnSend(const raft::Observation& sender, raft::NodeId to,
              const raft::Message& message, raft::LogIndex committed,
              Findings& findings);

  // Checks that the leader's log continues after the snapshot that ends at
  // `last`. The follower needs those entries next, so the snapshot is useless
  // if the leader has compacted them or never had them.
  static void CheckSnapshot(const raft::Observation& sender,
                            const raft::EntryId& last, Findings& findings);

  // Checks that every vote and acknowledgement that a leader counts was sent to
  // it in its term, and that a log keeps acknowledged entries until the term
  // ends.
  void Check(const NodeView& view, Findings& findings);

  // Returns true if the current election of `candidate` is part of a leadership
  // transfer, for which the old leader gave up its lease.
  bool StandsForTransfer(raft::NodeId candidate) const;

 private:
  using Link = std::pair<raft::NodeId, raft::NodeId>;  // Sender, receiver.
  // What one server has promised another in the latest term.
  struct Said {
    raft::Term term;
    bool vote = false;
    // The highest acknowledged index of each session.
    absl::InlinedVector<std::pair<raft::LogIndex, raft::LogIndex>, 1> matches;
  };
  struct Candidacy {
    raft::Term term;
    raft::EntryId last;
    bool transfer = false;
  };
  struct Acknowledged {
    raft::Term term;  // Term of the acknowledgement.
    raft::EntryId last;
  };
  struct Asked {
    // The highest index committed on any server when the read was requested.
    raft::LogIndex committed;
    uint64_t at = 0;  // Value of sent_ when the read was requested.
  };
  struct Sending {
    const raft::Observation& sender;
    raft::NodeId to;
    raft::LogIndex committed;
    Findings& findings;
  };

  void Handle(const Sending& at, const raft::RequestVoteRequest& request);
  void Handle(const Sending& at, const raft::RequestVoteResponse& response);
  void Handle(const Sending& /*at*/, const raft::AppendEntriesRequest&) {}
  void Handle(const Sending& at, const raft::AppendEntriesResponse& response);
  void Handle(const Sending& at, const raft::TimeoutNow& request);
  void Handle(const Sending& at, const raft::ReadIndexRequest& request);
  void Handle(const Sending& at, const raft::ReadIndexResponse& response);
  static void Handle(const Sending& at, const raft::Relay& relay);
  Said& SaidIn(raft::Term term, const Link& link);
  // Returns the highest index acknowledged in `term` and `session`.
  raft::LogIndex MatchOf(const Link& link, raft::Term term,
                         raft::LogIndex session) const;
  // Returns true if a quorum has responded to the leader since `at`.
  bool HeardFromQuorum(const raft::Observation& leader, uint64_t at) const;
  // Returns the highest index acknowledged in `term`, in any session.
  raft::LogIndex LongestMatch(const Link& link, raft::Term term) const;
  void NoteMatch(const Sending& at,
                 const raft::AppendEntriesResponse& response);
  void CheckElection(const NodeView& view, Findings& findings);
  void CheckProgress(const NodeView& view, Findings& findings) const;
  void CheckKept(const NodeView& view, Findings& findings);

  absl::flat_hash_map<Link, Said> said_;
  std::map<raft::NodeId, Candidacy> candidacies_;
  std::map<raft::NodeId, Acknowledged> acknowledged_;
  // The target, term and number of each leadership transfer.
  std::set<std::tuple<raft::NodeId, raft::Term, uint64_t>> told_;
  // Pending ReadIndex requests, by follower and read ID.
  std::map<std::pair<raft::NodeId, raft::ReadId>, Asked> reads_;
  uint64_t sent_ = 0;  // Message count, used as a logical clock.
  // The term and time of the last response to a leader on each link.
  absl::flat_hash_map<Link, std::pair<raft::Term, uint64_t>> answered_;
  // True if leaders use leases and need not contact a quorum for every read.
  bool leases_ = false;
  PerNode<raft::Term> led_ = {};  // Last term checked for each leader.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_MESSAGE_PROMISES_H_
