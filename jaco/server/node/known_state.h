#ifndef JACO_SERVER_NODE_KNOWN_STATE_H_
#define JACO_SERVER_NODE_KNOWN_STATE_H_

#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/log.h"

namespace jaco::server {

// Returns the state that results from applying all of `log` to `applied`, as if
// every entry were committed. Stops before the first entry that this build does
// not understand. Some entries may never commit, so use the result only for
// display or where a wrong answer is harmless. `log` must continue from
// `applied`.
fsm::ClusterState StateOfLog(const fsm::ClusterState& applied,
                             const raft::Log& log);

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_KNOWN_STATE_H_
