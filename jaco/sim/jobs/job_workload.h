// The simulated hosts, the operators' job requests, and the checkers for both.

#ifndef JACO_SIM_JOBS_JOB_WORKLOAD_H_
#define JACO_SIM_JOBS_JOB_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/workload/operations.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

class JobWorkload {
 public:
  // `world` must outlive this object, and its options().hosts must be nonzero.
  JobWorkload(World& world, const std::vector<Operation>& operations);
  ~JobWorkload();
  JobWorkload(const JobWorkload&) = delete;
  JobWorkload& operator=(const JobWorkload&) = delete;

  // Checks newly committed entries. Must be called after each event.
  void AfterEvent();

  // Stops new operator requests, heals all hosts and stops programs from
  // failing.
  void Finish();

  // The next four functions are the final phases of a run, in order. Each is
  // polled until it returns an empty string; otherwise it returns what is still
  // missing. This phase waits until all jobs reach their desired state.
  std::string WhyNotConverged();
  // Drains the host of a waiting canary, and waits until all jobs reach their
  // desired state again.
  std::string WhyNotDrained();
  // Purges all jobs and waits until their processes exit.
  std::string WhyNotStopped();
  // Stops the agents and waits until all rows are garbage-collected.
  std::string WhyNotCollected();

  // Returns the number of processes that were started.
  uint64_t tasks() const;
  // Adds the latest changes of the nodes, allocations and deployments that the
  // violation mentions, unless it already has evidence.
  void AddEvidence(Violation& violation) const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_JOB_WORKLOAD_H_
