// Checks the committed log of a cluster whose servers have different builds.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_LEVEL_RULES_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_LEVEL_RULES_H_

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "jaco/app/state_resources.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/state_limits.h"

namespace jaco::sim {

// Returns the feature level of the oldest build that understands `command`. It
// ignores the level that the command claims to need.
uint32_t LevelOfCommand(const std::string& command);

class LevelRules {
 public:
  // Returns the highest level at which the server with this ID has ever run.
  using BestLevel = absl::FunctionRef<uint32_t(raft::NodeId)>;

  // Checks the entry after applied().
  void Apply(const raft::Entry& entry, BestLevel best_level,
             Findings& findings);

  raft::LogIndex applied() const { return state_.applied(); }
  uint32_t level() const { return state_.feature_level(); }

 private:
  fsm::ClusterState state_{kStateLimits, fsm::StateResources()};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_LEVEL_RULES_H_
