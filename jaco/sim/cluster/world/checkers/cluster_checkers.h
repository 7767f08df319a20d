// All checkers that look at nodes, in the order in which they must look.

#ifndef JACO_SIM_CLUSTER_WORLD_CHECKERS_CLUSTER_CHECKERS_H_
#define JACO_SIM_CLUSTER_WORLD_CHECKERS_CLUSTER_CHECKERS_H_

#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/checkers/active_configuration.h"
#include "jaco/sim/cluster/world/checkers/committed_log.h"
#include "jaco/sim/cluster/world/checkers/configuration_rules.h"
#include "jaco/sim/cluster/world/checkers/durable_log.h"
#include "jaco/sim/cluster/world/checkers/durable_vote.h"
#include "jaco/sim/cluster/world/checkers/election_safety.h"
#include "jaco/sim/cluster/world/checkers/leader_completeness.h"
#include "jaco/sim/cluster/world/checkers/log_matching.h"
#include "jaco/sim/cluster/world/checkers/member_copies.h"
#include "jaco/sim/cluster/world/checkers/message_promises.h"
#include "jaco/sim/cluster/world/checkers/monotonicity.h"
#include "jaco/sim/cluster/world/checkers/node_view.h"
#include "jaco/sim/cluster/world/checkers/state_digest.h"
#include "jaco/sim/cluster/world/checkers/voter_count.h"

namespace jaco::sim {

class ClusterCheckers {
 public:
  // Whether the voters are chosen by the servers themselves: then their number
  // is never even.
  explicit ClusterCheckers(bool voter_policy, bool member_quorum = false)
      : voter_policy_(voter_policy),
        member_quorum_(voter_policy && member_quorum) {}

  void Check(const NodeView& view, Findings& findings);

  const ElectionSafety& elections() const { return election_safety_; }
  const CommittedLog& committed() const { return committed_; }
  const StateDigest& state() const { return state_digest_; }
  const ActiveConfiguration& members() const { return members_in_force_; }
  // Messages are shown to it as they leave their senders.
  MessagePromises& promises() { return message_promises_; }

 private:
  const bool voter_policy_;
  const bool member_quorum_;
  ElectionSafety election_safety_;
  ConfigurationRules configuration_rules_;
  VoterCount voter_count_;
  DurableVote durable_vote_;
  Monotonicity monotonicity_;
  LogMatching log_matching_;
  LeaderCompleteness leader_completeness_;
  DurableLog durable_log_;
  MemberCopies member_copies_;
  CommittedLog committed_;
  StateDigest state_digest_;
  ActiveConfiguration members_in_force_;
  MessagePromises message_promises_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_CHECKERS_CLUSTER_CHECKERS_H_
