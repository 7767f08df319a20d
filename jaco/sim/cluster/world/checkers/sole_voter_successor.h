// Checks that a sole voter that is leaving passes its vote only to a server
// known to be alive since the leave request. The change needs both servers and
// cannot be undone.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_SOLE_VOTER_SUCCESSOR_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_SOLE_VOTER_SUCCESSOR_H_

#include "absl/strings/str_cat.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"

namespace jaco::sim {

// Checks a configuration that `leader` has just appended. `intent` is the index
// of the entry that marked the leader as leaving.
inline void CheckSoleVoterSuccessor(const NodeView& leader,
                                    raft::LogIndex intent, Findings& findings) {
  const raft::Configuration& members = *leader.configuration;
  if (members.outgoing.size() != 1 || members.voters.size() != 1) return;
  for (const raft::Progress& peer : *leader.at.peers) {
    if (peer.id != members.voters.front() || peer.match >= intent) continue;
    findings.Report(
        "sole_heir",
        absl::StrCat("node ", leader.node, " leaves by entry ", intent.value(),
                     " and gives the only vote to server ", peer.id.value(),
                     ", which has acknowledged ", peer.match.value()));
  }
}

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_SOLE_VOTER_SUCCESSOR_H_
