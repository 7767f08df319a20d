// The simulated hosts, the operators' job requests, and the checkers for both.

#ifndef JACO_SIM_CLUSTER_JOBS_JOB_WORKLOAD_H_
#define JACO_SIM_CLUSTER_JOBS_JOB_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class JobWorkload final : public ClusterWorkload {
 public:
  // `world` must outlive this object, and its options().hosts must be nonzero.
  JobWorkload(World& world, const std::vector<Operation>& operations);
  ~JobWorkload() override;
  JobWorkload(const JobWorkload&) = delete;
  JobWorkload& operator=(const JobWorkload&) = delete;

  // Checks newly committed entries. Must be called after each event.
  void AfterEvent() override;

  // Stops new operator requests, heals all hosts and stops programs from
  // failing.
  void Finish() override;

  // Waits until all jobs reach their desired state. With all servers, then
  // outlives the credentials, drains the host of a waiting canary and purges
  // all jobs. Finally waits until the agents have returned their resources,
  // stops them, and waits until all rows are garbage-collected.
  bool Converge(Runner& runner, bool all_servers) override;
  // Restores snapshots under running stacks, in a world with the mesh.
  void CheckFinal(uint64_t last_event) override;
  // Adds the latest changes of the nodes, allocations and deployments that a
  // violation mentions, unless it already has evidence.
  void AddResults(RunResult& result) const override;

 private:
  class Impl;
  World& world_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_JOB_WORKLOAD_H_
