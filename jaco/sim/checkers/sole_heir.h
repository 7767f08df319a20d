// The only voter gives its vote to nobody who may have been gone before it was
// to leave: that change needs both, and cannot be taken back.

#ifndef JACO_SIM_CHECKERS_SOLE_HEIR_H_
#define JACO_SIM_CHECKERS_SOLE_HEIR_H_

#include "absl/strings/str_cat.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/checkers/node_view.h"

namespace jaco::sim {

// `leader` has just put new members into its log, and is to leave by the entry
// at `intent`.
inline void CheckSoleHeir(const NodeView& leader, raft::LogIndex intent,
                          Findings& findings) {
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

#endif  // JACO_SIM_CHECKERS_SOLE_HEIR_H_
