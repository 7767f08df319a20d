// Regions with real job tables, schedulers and fake agents, but no servers.

#ifndef JACO_REGIONS_MULTIREGION_TESTING_REGION_RIG_H_
#define JACO_REGIONS_MULTIREGION_TESTING_REGION_RIG_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/multiregion.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::regions {

// Returns the job "a", whose task has the argument `program`. `block` is its
// Multiregion message in text format, and `update` has further fields of that.
inline jobs::Job MultiregionJob(const std::string& program,
                                const std::string& block,
                                const std::string& update = "") {
  jobs::Job job = jobs::testing::JobOf(
      "a", 0,
      "reschedule { unlimited: true delay_ns: 1000000000 } update { "
      "max_parallel: 1 healthy_deadline_ns: 5 progress_deadline_ns: 9 " +
          update + " }");
  job.mutable_groups(0)->mutable_tasks(0)->add_args(program);
  *job.mutable_multiregion() = jobs::testing::Parsed<jobs::Multiregion>(block);
  return job;
}

class RegionRig : public jobs::testing::JobRig {
 public:
  RegionRig() { AddHosts(2); }

  // Returns the deployment of the job's rollout, or null.
  const jobs::Deployment* OfRollout() const {
    const jobs::JobRecord* const job = tables.FindJob("a");
    if (job == nullptr) return nullptr;
    const auto& all = tables.IndexOfJob("a").deployments;
    const auto found = all.find(job->rollout().version_index());
    return found == all.end() ? nullptr : found->second;
  }
  std::string Status() const {
    return OfRollout() == nullptr ? "none" : StatusName(OfRollout()->status());
  }
  // Returns the program of each live allocation.
  std::string Programs() const {
    std::string text;
    for (const jobs::Allocation* one : tables.AllocationsOf("a")) {
      if (!IsLive(*one)) continue;
      absl::StrAppend(&text, text.empty() ? "" : " ",
                      tables.GroupOf(*one).tasks(0).args(0));
    }
    return text;
  }
  absl::Status Steer(const std::string& how) {
    return Try(jobs::testing::Parsed<jobs::Command>(
                   "deployment_change { id: '" + OfRollout()->id() + "' " +
                   how + " }"))
        .status();
  }
  void Work() {
    Settle();
    Obey();
  }
};

}  // namespace jaco::regions

#endif  // JACO_REGIONS_MULTIREGION_TESTING_REGION_RIG_H_
