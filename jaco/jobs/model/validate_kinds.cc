// Validates the rules that depend on the job type: parents, updates and counts.

#include <algorithm>

#include "jaco/jobs/model/cron.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {
namespace {

constexpr int kCronsMax = 32;

void CheckPeriodic(const Periodic& periodic, ValidationContext& in) {
  in.CheckName("time_zone", periodic.time_zone());
  in.Want(periodic.crons_size() <= kCronsMax, "More than ", kCronsMax,
          " crons");
  if (periodic.disabled()) return;
  in.Want(!periodic.crons().empty(), "Must specify a spec");
  for (const std::string& pattern : periodic.crons()) {
    in.CheckName("cron", pattern);
    const std::string error = ValidateCron(pattern);
    in.Want(error.empty(), "Invalid cron spec \"",
            pattern.substr(0, kNameBytesMax), "\": ", error);
  }
}

void CheckParameters(const Parameterized& parameters, ValidationContext& in) {
  const auto& required = parameters.meta_required();
  const auto& optional = parameters.meta_optional();
  in.Want(std::is_sorted(required.begin(), required.end()) &&
              std::is_sorted(optional.begin(), optional.end()),
          "The meta keys of parameterized are not sorted");
  for (const std::string& key : optional) {
    in.Want(!std::binary_search(required.begin(), required.end(), key),
            "Required and optional meta keys should be disjoint: ", key);
  }
}

void CheckUpdate(const Rolling& update, ValidationContext& in) {
  in.CheckTime("healthy_deadline", update.healthy_deadline_ns());
  in.CheckTime("progress_deadline", update.progress_deadline_ns());
  in.Want(update.canaries() <= kCountMax, "More than ", kCountMax, " canaries");
  in.Want(!update.auto_promote() || update.canaries() > 0,
          "Auto Promote requires a Canary count greater than zero");
  const int64_t deadline = update.healthy_deadline_ns();
  if (deadline == 0 || update.max_parallel() == 0) {
    return in.Want(!NeedsDeployments(update),
                   "canary, auto_revert and manual health need a service with "
                   "max_parallel and healthy_deadline above 0");
  }
  in.Want(update.min_healthy_time_ns() < deadline,
          "Minimum healthy time must be less than healthy deadline");
  in.Want(update.progress_deadline_ns() == 0 ||
              deadline < update.progress_deadline_ns(),
          "Healthy deadline must be less than progress deadline");
}

void CheckScaling(const Group& group, ValidationContext& in) {
  const ScalingPolicy& scaling = group.scaling();
  in.Want(scaling.min() <= group.count() && group.count() <= scaling.max(),
          "Scaling policy invalid: the count ", group.count(),
          " is not between the minimum ", scaling.min(), " and the maximum ",
          scaling.max());
}

}  // namespace

bool NeedsDeployments(const Rolling& update) {
  return update.canaries() > 0 || update.auto_revert() ||
         update.health_check() == HEALTH_CHECK_MANUAL;
}

void CheckKind(const Job& job, ValidationContext& inspection) {
  inspection.Want(JobType_IsValid(job.type()), "Invalid job type");
  inspection.Want(!IsParent(job) || IsBatch(job.type()),
                  job.has_periodic() ? "Periodic" : "Parameterized job",
                  " can only be used with \"batch\" or \"sysbatch\" scheduler");
  if (job.has_periodic()) CheckPeriodic(job.periodic(), inspection);
  CheckParameters(job.parameterized(), inspection);
}

void CheckKind(const Job& job, const Group& group,
               ValidationContext& inspection) {
  CheckUpdate(group.update(), inspection);
  if (group.has_scaling()) CheckScaling(group, inspection);
  const bool is_service = job.type() == JOB_TYPE_SERVICE;
  inspection.Want(
      !IsBatch(job.type()) || group.update().healthy_deadline_ns() == 0,
      "Only service and system jobs have deployments");
  inspection.Want(is_service || !group.rebalance(),
                  "Only a service is rebalanced");
  inspection.Want(is_service || !group.may_complete(),
                  "may_complete needs a service job");
  inspection.Want(!group.durable() || !IsBatch(job.type()),
                  "durable needs a service or system job");
  inspection.Want(group.durable() || !group.waits_for_node(),
                  "wait_for_node needs durable");
  inspection.Want(!group.every_node() ||
                      (is_service && !group.may_complete() &&
                       !group.rebalance() && group.update().canaries() == 0),
                  "every_node needs a service job, and cannot be used with "
                  "may_complete, rebalance or canaries");
  inspection.Want(
      TypeOfGroup(job, group) != JOB_TYPE_SYSTEM || group.count() <= 1,
      "Count cannot exceed 1 with system scheduler");
  inspection.Want(
      job.type() != JOB_TYPE_SYSBATCH || group.count() <= kHostAllocationsMax,
      "Count cannot exceed ", kHostAllocationsMax, " with sysbatch scheduler");
}

}  // namespace jaco::jobs
