// The hosts of a world, all that operators do with jobs, and the checkers of
// both.

#ifndef JACO_SIM_JOBS_JOB_WORKLOAD_H_
#define JACO_SIM_JOBS_JOB_WORKLOAD_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "jaco/sim/operations.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

class JobWorkload {
 public:
  // `world` outlives it, and has options().hosts.
  JobWorkload(World& world, const std::vector<Operation>& operations);
  ~JobWorkload();
  JobWorkload(const JobWorkload&) = delete;
  JobWorkload& operator=(const JobWorkload&) = delete;

  // Looks at what was committed; after each event.
  void AfterEvent();

  // Operators begin nothing new, hosts are sound, and no program fails.
  void Finish();

  // The next four are asked again and again, and say what is not so yet; empty
  // when it is. First, all jobs are as they are wanted.
  std::string WhyNotWell();
  // Then the host of a canary that still waits drains, and they are so again.
  std::string WhyNotDrained();
  // Then all jobs are purged, and their processes end.
  std::string WhyNotStopped();
  // Then the agents end, and no row is left.
  std::string WhyNotForgotten();

  // The processes that were started.
  uint64_t tasks() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_JOB_WORKLOAD_H_
