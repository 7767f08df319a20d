// Generates the jobs that are stored but never run.

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/files/job_defaults.h"
#include "jaco/sim/cluster/jobs/files/job_features.h"

namespace jaco::sim {
namespace {

// Sets some values to the least or the greatest that is valid.
void UseExtremeValues(jobs::JobType type, jobs::Group& group, Prng& prng) {
  constexpr int64_t kSecond = Seconds(1).nanoseconds();
  constexpr int64_t kTenYears = kSecond * 3650 * 24 * 3600;
  const bool least = prng.Chance(1, 2);
  jobs::Task& task = *group.mutable_tasks(0);
  task.set_cpu_mhz(least ? 1 : INT32_MAX);
  task.set_memory_mb(least ? 10 : INT32_MAX);
  task.set_kill_timeout_ns(least ? 0 : 300 * kSecond);
  task.set_log_files(least ? 1 : 1000);
  task.set_log_file_mb(1);
  task.mutable_restart()->set_interval_ns(least ? kSecond : kTenYears);
  task.mutable_restart()->set_delay_ns(task.restart().interval_ns() /
                                       task.restart().attempts());
  group.set_disk_mb(least && group.tasks_size() == 1 ? 10 : 1001);
  group.set_stop_on_client_after_ns(least ? kSecond : kTenYears);
  if (jobs::IsOnEveryHost(type)) return;
  jobs::ReschedulePolicy& reschedule = *group.mutable_reschedule();
  reschedule.set_unlimited(false);
  reschedule.set_attempts(least ? 0 : 100);
  reschedule.set_interval_ns(least ? 0 : kTenYears);
  reschedule.set_delay_ns(least ? 0 : kSecond);
  reschedule.set_max_delay_ns(reschedule.delay_ns());
  if (type != jobs::JOB_TYPE_SERVICE) return;
  jobs::Rolling& update = *group.mutable_update();
  update.set_max_parallel(least ? 0 : INT32_MAX);
  update.set_canaries(least ? 0 : 50'000);
  update.set_healthy_deadline_ns(update.min_healthy_time_ns() + 1);
  update.set_progress_deadline_ns(update.healthy_deadline_ns() + 1);
  jobs::SetValue("rebalance", group.rebalance() ? "true" : "false",
                 group.mutable_meta());
}

// A parent that never launches a child can have any count.
void VaryDraftParent(jobs::Job& job, Prng& prng) {
  if (job.has_periodic()) job.mutable_periodic()->set_disabled(true);
  jobs::Group& group = *job.mutable_groups(0);
  if (prng.Chance(1, 3))
    return group.set_count(job.type() == jobs::JOB_TYPE_BATCH ? 50'000 : 500);
  // This is the group of a task that stands directly in the job.
  jobs::Group implied = DefaultGroupOf(job.type());
  *implied.add_tasks() = group.tasks(0);
  implied.set_name(group.tasks(0).name());
  implied.set_count(1);
  implied.set_disk_mb(300);
  group = implied;
}

}  // namespace

jobs::Job DrawDraftJob(Prng& prng) {
  const std::string kind = DrawWord({"web2", "web2", "batch3", "system",
                                     "sysbatch", "cron", "param", "sys-param"},
                                    prng);
  const uint64_t favorites = prng.Next();
  jobs::Job job = DrawFileJob(kind, /*with_keys=*/true, favorites, prng);
  // Drafts of different types sometimes share an ID, which must be refused.
  job.set_id(prng.Chance(1, 2) ? "draft" : "draft-" + kind);
  const jobs::Group defaults = DefaultGroupOf(job.type());
  for (jobs::Group& group : *job.mutable_groups()) {
    group.set_count(0);
    *group.mutable_reschedule() = defaults.reschedule();
    if (group.has_update()) *group.mutable_update() = defaults.update();
    if (group.has_migrate()) *group.mutable_migrate() = defaults.migrate();
    for (jobs::Task& task : *group.mutable_tasks()) {
      *task.mutable_restart() = defaults.restart();
      task.set_kill_timeout_ns(Seconds(5).nanoseconds());
      for (jobs::Template& one : *task.mutable_templates())
        one.set_splay_ns(Seconds(5).nanoseconds());
    }
    for (jobs::Service& service : *group.mutable_services()) {
      for (jobs::Check& check : *service.mutable_checks()) {
        check.set_interval_ns(Seconds(10).nanoseconds());
        check.set_timeout_ns(Seconds(2).nanoseconds());
        if (prng.Chance(1, 3)) check.set_restart_grace_ns(0);
      }
    }
  }
  if (jobs::IsParent(job)) {
    VaryDraftParent(job, prng);
  } else if (prng.Chance(1, 2)) {
    UseExtremeValues(job.type(), *job.mutable_groups(0), prng);
  }
  return job;
}

}  // namespace jaco::sim
