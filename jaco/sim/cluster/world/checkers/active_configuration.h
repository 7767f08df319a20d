// Checks that each server uses the configuration that its log defines. The
// latest configuration entry in the log is active (§4.1). A log that was
// compacted or replaced by a snapshot starts with the configuration that was
// committed at that index.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_ACTIVE_CONFIGURATION_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_ACTIVE_CONFIGURATION_H_

#include <utility>
#include <vector>

#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"

namespace jaco::sim {

class ActiveConfiguration {
 public:
  // Records a committed entry. Must be called once for each entry, in order,
  // and before Check sees a log that starts after the entry.
  void OnCommitted(const raft::Entry& entry);

  void Check(const NodeView& view, Findings& findings);

  // Returns the configuration that was committed as of `index`, or nullptr if
  // there is none yet.
  const raft::Configuration* CommittedAt(raft::LogIndex index) const;

 private:
  // The part of a node's log that has already been checked.
  struct Seen {
    raft::LogIndex start;
    raft::EntryId last;
    raft::EntryId configuration;
  };

  void CheckStart(const NodeView& view, Findings& findings) const;
  void CheckLatest(const NodeView& view, const Seen& seen,
                   Findings& findings) const;
  void CheckSessions(const NodeView& view, Findings& findings);

  std::vector<std::pair<raft::LogIndex, raft::Configuration>> committed_;
  PerNode<Seen> seen_ = {};
  // For one leader: the members before the last change, and that change's
  // index.
  struct Led {
    raft::Term term;
    raft::LogIndex since;
    raft::Configuration members;
  };
  PerNode<Led> led_ = {};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_ACTIVE_CONFIGURATION_H_
