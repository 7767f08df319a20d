// Fake nodes for testing the checkers.

#ifndef JACO_SIM_CLUSTER_WORLD_TESTING_FAKE_NODE_H_
#define JACO_SIM_CLUSTER_WORLD_TESTING_FAKE_NODE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "jaco/raft/log.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"

namespace jaco::sim {

inline raft::EntryPtr MakeEntry(uint64_t term, uint64_t index,
                                const std::string& data = "") {
  return std::make_shared<const raft::Entry>(raft::Entry{
      {raft::Term(term), raft::LogIndex(index)}, raft::EntryKind::kNoop, data});
}

// Returns a log with one entry for each element of `terms`.
inline std::unique_ptr<raft::Log> MakeLog(const std::vector<uint64_t>& terms) {
  auto log = std::make_unique<raft::Log>(raft::EntryId{},
                                         std::vector<raft::EntryPtr>{});
  for (size_t i = 0; i < terms.size(); ++i) {
    log->Append(MakeEntry(terms[i], i + 1));
  }
  return log;
}

// A node of a three-node cluster, with its own log. Tests may modify the
// fields.
struct FakeNode {
  FakeNode(NodeNumber number, const std::vector<uint64_t>& terms)
      : log(MakeLog(terms)) {
    view.node = number;
    view.at.id = raft::NodeId(number);
    view.fresh = true;
    configuration.voters = {raft::NodeId(1), raft::NodeId(2), raft::NodeId(3)};
    SetTerm(terms.empty() ? 0 : terms.back());
    Follow();
    view.at.durable = view.at.last.index;
  }

  void SetTerm(uint64_t term, uint64_t vote = 0) {
    view.at.hard_state = {raft::Term(term), raft::NodeId(vote)};
    view.at.durable_hard_state = view.at.hard_state;
  }
  void Follow() {
    view.log = log.get();
    view.at.log = log.get();
    view.configuration = &configuration;
    view.at.configuration = &configuration;
    view.at.first_configuration = &none;
    view.at.peers = &peers;
    view.at.last = log->last();
  }
  void Lead(uint64_t term) {
    SetTerm(term, view.node);
    view.at.role = raft::Role::kLeader;
  }
  void Commit(uint64_t index) { view.at.commit.index = raft::LogIndex(index); }

  std::unique_ptr<raft::Log> log;
  raft::Configuration configuration;
  raft::Configuration none;
  std::vector<raft::Progress> peers;
  NodeView view;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_TESTING_FAKE_NODE_H_
