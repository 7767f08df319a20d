// Checks that a committed entry is on the disks of a majority of the members,
// whether or not they vote.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_MEMBER_COPIES_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_MEMBER_COPIES_H_

#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/committed_log.h"
#include "jaco/sim/cluster/world/checkers/durable_log.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"

namespace jaco::sim {

// Counts only the members that the leader must know to have joined, and that no
// operator has asked to remove.
class MemberCopies {
 public:
  // Checks a leader that is the first to commit an entry. `state` is the result
  // of the entries that were committed before.
  void CheckCommit(const NodeView& leader, const fsm::ClusterState& state,
                   const DurableLog& disks, Findings& findings) const;
  // Records what a node knows. Call this for every view, after CheckCommit.
  void Observe(const NodeView& view, const CommittedLog& committed);

 private:
  PerNode<raft::LogIndex> applied_ = {};
  // A committed entry that the node found in its log when it started.
  PerNode<raft::LogIndex> restored_ = {};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_MEMBER_COPIES_H_
