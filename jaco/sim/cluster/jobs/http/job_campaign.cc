#include "jaco/sim/cluster/jobs/http/job_campaign.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/sim/cluster/jobs/deployment_rules.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/files/job_features.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

jobs::Command RegistrationOfJob(jobs::Job job) {
  jobs::Command command;
  *command.mutable_job_register()->mutable_job() = std::move(job);
  return command;
}

jobs::Command PreemptionForAllTypes() {
  jobs::Command command;
  jobs::SchedulerConfig& config =
      *command.mutable_scheduler_change()->mutable_config();
  config.set_service_preempts(true);
  config.set_batch_preempts(true);
  config.set_sysbatch_preempts(true);
  return command;
}

}  // namespace

std::string JobCampaign::DrawId(Prng& prng) const {
  switch (theme_) {
    case JobTheme::kReruns:
      return DrawWord({"batch3", "batch3", "batch", "sysbatch", "system"},
                      prng);
    case JobTheme::kChildren: {
      // Two kinds of parent per seed keep the number of children low.
      Prng kind(favorites_ + prng.Below(2));
      return DrawWord({"cron", "cron", "cron-param", "cron-param", "param",
                       "sys-cron", "sys-param"},
                      kind);
    }
    case JobTheme::kPreemption:
    case JobTheme::kDrains:
      return DrawWord({"web0", "web", "batch3", "system", "system", "sysbatch"},
                      prng);
    case JobTheme::kFailures:
      return DrawWord({"web0", "batch3"}, prng);
    default:
      return DrawWord({"web0", "web1"}, prng);
  }
}

std::optional<jobs::Command> JobCampaign::TakeResubmission() {
  if (!stopped_.has_value()) return std::nullopt;
  const jobs::JobVersion* current = tables_.FindCurrent(stopped_->id());
  if (current != nullptr && !current->stop()) return std::nullopt;
  return RegistrationOfJob(*std::exchange(stopped_, std::nullopt));
}

std::optional<jobs::Command> JobCampaign::Next(Prng& prng) {
  const std::string id = DrawId(prng);
  const jobs::JobVersion* current = tables_.FindCurrent(id);
  if (current == nullptr || current->stop())
    return RegistrationOfJob(
        DrawThemedJob(id, theme_, with_keys_, favorites_, prng));
  if (theme_ == JobTheme::kPreemption && tables_.config().modify_index() == 0)
    return PreemptionForAllTypes();
  // Stay with a rollout that is held back, which has the most special cases.
  const bool held_back =
      absl::c_any_of(current->job().groups(), [&](const jobs::Group& group) {
        return HeldBack(tables_, *current, group.name()) != nullptr;
      });
  if (prng.Chance(1, held_back || theme_ == JobTheme::kDrains ? 2 : 6))
    return Disturb(id, prng);
  // Leave time for launches, back-offs and migrations.
  if (theme_ > JobTheme::kReruns && prng.Chance(2, 3)) return std::nullopt;
  const jobs::Deployment* deployment = tables_.FindDeployment(*current);
  if (theme_ == JobTheme::kRollouts && IsInProgress(deployment) &&
      prng.Chance(7, 8))
    return Steer(*deployment, prng);
  const bool works = jobs::IsBatch(current->job().type()) &&
                     tables_.StatusOf(id) != jobs::JobStatus::kDead;
  if ((works || held_back) && prng.Chance(2, 3)) return std::nullopt;
  if (!prng.Chance(
          1, theme_ == JobTheme::kReruns || theme_ == JobTheme::kPlacement ? 2
                                                                           : 8))
    return Update(current->job(), prng);
  stopped_ = prng.Chance(1, 2)
                 ? current->job()
                 : DrawThemedJob(id, theme_, with_keys_, favorites_, prng);
  jobs::Command command;
  command.mutable_job_stop()->set_job_id(id);
  command.mutable_job_stop()->set_purge(prng.Chance(2, 3));
  return command;
}

jobs::Command JobCampaign::Update(jobs::Job job, Prng& prng) const {
  if (theme_ != JobTheme::kRollouts || prng.Chance(1, 4)) {
    if (prng.Chance(3, 4)) VaryFileJob(job, with_keys_, favorites_, prng);
    return RegistrationOfJob(std::move(job));
  }
  for (jobs::Group& group : *job.mutable_groups()) {
    if (prng.Chance(1, 4)) continue;
    jobs::Task& task = *group.mutable_tasks(0);
    task.set_args(0, prng.Chance(3, 4)
                         ? "sound"
                         : DrawWord({"crashes", "missing", "sick"}, prng));
    task.set_args(1, absl::StrCat("v", prng.Below(4)));
    if (prng.Chance(1, 4))
      group.set_count(static_cast<uint32_t>(prng.Below(5)));
  }
  return RegistrationOfJob(std::move(job));
}

std::optional<jobs::Command> JobCampaign::Steer(
    const jobs::Deployment& deployment, Prng& prng) const {
  jobs::Command command;
  jobs::DeploymentChange& change = *command.mutable_deployment_change();
  change.set_id(deployment.id());
  const bool paused = deployment.status() == jobs::DEPLOYMENT_STATUS_PAUSED;
  if (deployment.version_number() > 0 && prng.Chance(1, 5)) {
    change.set_fail(true);
  } else if (prng.Chance(1, paused ? 2 : 10)) {
    change.set_pause(!paused);
  } else {
    for (const jobs::GroupDeployment& group : deployment.groups()) {
      if (HasUnpromotedCanaries(group) && group.healthy_canaries() > 0 &&
          prng.Chance(2, 3))
        change.mutable_promote()->add_groups(group.name());
    }
    if (!change.has_promote()) return std::nullopt;
  }
  return command;
}

// Stops one of the job's allocations, or drains or purges its node. Usually
// only one node is out of service at a time.
std::optional<jobs::Command> JobCampaign::Disturb(const std::string& id,
                                                  Prng& prng) const {
  jobs::Command command;
  for (const auto& [host_id, host] : tables_.hosts()) {
    if (!host.ineligible() || prng.Chance(1, 6)) continue;
    if (host.has_drain() && prng.Chance(1, 2)) return std::nullopt;
    command.mutable_host_drain()->set_host_id(host_id);
    command.mutable_host_drain()->set_mark_eligible(true);
    return command;
  }
  auto all = tables_.AllocationsOf(id);
  if (prng.Chance(3, 4))
    std::erase_if(all, [](const jobs::Allocation* one) {
      return !one->next_id().empty();
    });
  if (all.empty()) return std::nullopt;
  const jobs::Allocation& one = *all[prng.Below(all.size())];
  if (prng.Chance(1, 12)) {
    command.mutable_host_purge()->set_host_id(one.host_id());
    return command;
  }
  if (prng.Chance(1, 3)) {
    command.mutable_allocation_stop()->set_id(one.id());
    return command;
  }
  jobs::HostDrain& drain = *command.mutable_host_drain();
  drain.set_host_id(one.host_id());
  drain.set_enable(true);
  drain.set_ignore_system_jobs(prng.Chance(1, 3));
  drain.set_deadline_ns(
      prng.Between(Milliseconds(500), Seconds(4)).nanoseconds());
  return command;
}

}  // namespace jaco::sim
