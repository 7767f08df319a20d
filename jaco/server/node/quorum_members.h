// Decides which members count towards the member quorum.

#ifndef JACO_SERVER_NODE_QUORUM_MEMBERS_H_
#define JACO_SERVER_NODE_QUORUM_MEMBERS_H_

#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/member_quorum.h"
#include "jaco/raft/raft.h"

namespace jaco::server {

// Returns the quorum that `leader` must use. If a majority of the members is
// unresponsive, omits those of them whose removal an operator has requested,
// because the removal could never be committed otherwise.
raft::MemberQuorum ChooseMemberQuorum(const fsm::ClusterState& state,
                                      const raft::Raft& leader);

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_QUORUM_MEMBERS_H_
