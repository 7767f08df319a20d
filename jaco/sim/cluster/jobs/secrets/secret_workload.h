// Writes the variables that simulated tasks read.

#ifndef JACO_SIM_CLUSTER_JOBS_SECRETS_SECRET_WORKLOAD_H_
#define JACO_SIM_CLUSTER_JOBS_SECRETS_SECRET_WORKLOAD_H_

#include <cstdint>
#include <string>

#include "jaco/fsm/cluster_state.h"
#include "jaco/sim/cluster/jobs/secrets/secret_rules.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/variables/variables.h"

namespace jaco::sim {

class SecretWorkload {
 public:
  // `state` reflects all committed entries. Both arguments must outlive this
  // object.
  SecretWorkload(World& world, const fsm::ClusterState& state);
  ~SecretWorkload() { world_.queue().CancelAll(owner_); }
  SecretWorkload(const SecretWorkload&) = delete;
  SecretWorkload& operator=(const SecretWorkload&) = delete;

  // Writes or removes a random variable of a job, group or task.
  void Do(uint64_t draw);

  // Removes the variables that make tasks wait for those of other tasks.
  // Returns an empty string once every process has its current variables.
  std::string WhyNotConverged();

  SecretRules& rules() { return rules_; }

 private:
  std::string DrawName(Prng& prng) const;
  void Send(NodeNumber number, server::VariableRequest request);

  World& world_;
  const fsm::ClusterState& state_;
  const EventOwner owner_;
  SecretRules rules_;
  uint64_t writes_ = 0;
  std::string last_path_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_SECRETS_SECRET_WORKLOAD_H_
