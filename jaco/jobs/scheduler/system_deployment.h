// Plans the deployment of one group of a system job. Its size depends on the
// nodes, so every plan counts it again. Unlike the canary of a service, a
// system job's canary replaces the allocation on its node.

#ifndef JACO_JOBS_SCHEDULER_SYSTEM_DEPLOYMENT_H_
#define JACO_JOBS_SCHEDULER_SYSTEM_DEPLOYMENT_H_

#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/scheduler/vacancy.h"
#include "jaco/jobs/state/rollout.h"

namespace jaco::jobs {

// Returns how many of `candidates` allocations become canaries.
uint32_t SystemCanaryCount(const Rolling& update, uint32_t candidates);

// Has no effect on other kinds of jobs.
class SystemDeployment {
 public:
  // All arguments must outlive the object.
  SystemDeployment(const JobVersion& version, const Group& group,
                   const Rollout& rollout);

  // Returns true if every new allocation is a canary.
  bool awaits_promotion() const { return awaits_promotion_; }

  // Counts an allocation that has this version or gets it in place.
  void CountCurrent(const Allocation& allocation);
  // Counts an allocation that needs replacing. `is_open` is true if its node
  // can take the replacement now.
  void CountOutdated(Vacancy vacancy, bool is_open);
  void CountVacancy(const Vacancy& vacancy);
  void CountPlaced(const Vacancy& vacancy);
  void CountUnplaced(const Vacancy& vacancy);

  // Calls `fill` for outdated allocations until enough canaries are placed.
  void PlaceCanaries(absl::FunctionRef<void(const Vacancy&)> fill);
  // Tells the deployment how many allocations and canaries to wait for.
  void ReportTotals(const JobTables& tables, Plan& plan) const;

 private:
  uint32_t DesiredCanaries() const;

  const JobVersion& version_;
  const Group& group_;
  const Deployment* const active_;
  const bool awaits_promotion_;
  // The number of slots that should come to run this version.
  uint32_t expected_ = 0;
  uint32_t canaries_ = 0;
  // The canaries, and the allocations that a canary could replace.
  uint32_t candidates_ = 0;
  bool has_outdated_ = false;
  std::vector<Vacancy> replaceable_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_SYSTEM_DEPLOYMENT_H_
