#include "jaco/sim/cluster/jobs/files/job_features.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/files/feature_target.h"
#include "jaco/sim/cluster/jobs/files/job_defaults.h"
#include "jaco/sim/cluster/jobs/files/task_features.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

void ChangeResources(const FeatureTarget& in) {
  switch (in.Number(0, 2)) {
    case 0:
      return in.task.set_cpu_mhz(100 * in.Number(1, 4));
    case 1:
      return in.task.set_memory_mb(100 * in.Number(1, 4));
    default:
      return in.group.set_disk_mb(300 * in.Number(1, 3));
  }
}

void ChangePorts(const FeatureTarget& in) {
  in.group.clear_ports();
  for (const char* label : {"http", "my-admin"}) {
    if (in.prng.Chance(1, 4)) continue;
    jobs::Port& port = *in.group.add_ports();
    port.set_label(label);
    if (in.prng.Chance(1, 3))
      port.set_number(in.group.ports_size() == 1 ? in.Number(8080, 8081)
                                                 : 65'535);
  }
  // So many random ports are likely to collide.
  if (!in.prng.Chance(1, 16)) return;
  for (int i = 10; i < 50; ++i)
    in.group.add_ports()->set_label(absl::StrCat("p", i));
}

void ChangeReschedule(const FeatureTarget& in) {
  jobs::ReschedulePolicy& policy = *in.group.mutable_reschedule();
  policy.set_unlimited(in.Coin());
  policy.set_attempts(policy.unlimited() ? 0 : in.Number(1, 3));
  policy.set_interval_ns(in.Millis(500, 8000));
  policy.set_delay_ns(in.Millis(1000, 1200));
  policy.set_max_delay_ns(in.Millis(1200, 6000));
  if (in.Coin()) in.task.set_args(0, in.Word({"crashes", "missing"}));
}

void ChangeConstraint(const FeatureTarget& in) {
  if (in.prng.Chance(1, 5)) return DrawDatacenters(in.job, in.prng);
  in.AtAnyLevel([&](auto& owner) {
    if (in.prng.Chance(3, 4)) owner.clear_constraints();
    if (in.prng.Chance(3, 4))
      *owner.add_constraints() = DrawNodeCondition(in.prng);
  });
}

void ChangeDistinct(const FeatureTarget& in) {
  if (jobs::IsOnEveryHost(in.job.type())) return;
  auto& constraints = in.Coin() ? *in.job.mutable_constraints()
                                : *in.group.mutable_constraints();
  if (constraints.size() > 1 || in.Coin()) constraints.Clear();
  jobs::Constraint& constraint = *constraints.Add();
  constraint.set_left(
      in.Word({"", "", "${meta.rack}", "${node.datacenter}", "${attr.speed}"}));
  constraint.set_operand(constraint.left().empty() ? "distinct_hosts"
                                                   : "distinct_property");
  constraint.set_right(constraint.left().empty() ? "true" : in.Word({"", "2"}));
}

void ChangeAffinity(const FeatureTarget& in) {
  if (jobs::IsOnEveryHost(in.job.type())) return;
  constexpr int kWeights[] = {-100, -50, 1, 30, 50, 100};
  in.AtAnyLevel([&](auto& owner) {
    if (owner.affinities_size() > 1) owner.clear_affinities();
    jobs::Affinity& affinity = *owner.add_affinities();
    *affinity.mutable_condition() = DrawNodeCondition(in.prng);
    affinity.set_weight(DrawFrom(kWeights, in.prng));
  });
}

void ChangeSpread(const FeatureTarget& in) {
  if (jobs::IsOnEveryHost(in.job.type())) return;
  auto& spreads =
      in.Coin() ? *in.job.mutable_spreads() : *in.group.mutable_spreads();
  if (spreads.size() > 1 || in.prng.Chance(3, 4)) spreads.Clear();
  jobs::Spread& spread = *spreads.Add();
  constexpr const char* kAttributesAndValues[][3] = {
      {"${meta.rack}", "1", "7"},
      {"${node.datacenter}", "dc1", "dc2"},
      {"${attr.os}", "debian", "alpine"},
      {"${node.unique.name}", "h1", "h3"},
      {"${attr.speed}", "2.5", "3"}};
  const auto& row = DrawFrom(kAttributesAndValues, in.prng);
  spread.set_attribute(row[0]);
  spread.set_weight(25 * in.Number(1, 4));
  uint32_t left = 100;
  for (const char* value : {row[1], row[2]}) {
    if (in.Coin()) continue;
    jobs::SpreadTarget& target = *spread.add_targets();
    target.set_value(value);
    target.set_percent(10 * in.Number(0, left / 10));
    left -= target.percent();
  }
  if (!in.prng.Chance(1, 5)) return;
  jobs::SpreadTarget& others = *spread.add_targets();
  others.set_value("*");
  others.set_percent(left);
}

void ChangePriority(const FeatureTarget& in) {
  constexpr uint32_t kPriorities[] = {1, 40, 41, 50, 50, 59, 60, 100};
  in.job.set_priority(DrawFrom(kPriorities, in.prng));
}

void ChangeHealthPolicy(const FeatureTarget& in) {
  if (jobs::IsBatch(in.job.type())) return;
  jobs::Rolling& policy =
      in.Coin() ? *in.group.mutable_update() : *in.group.mutable_migrate();
  policy.set_health_check(in.Coin() ? jobs::HEALTH_CHECK_TASK_STATES
                                    : jobs::HEALTH_CHECK_CHECKS);
  policy.set_max_parallel(in.Number(1, 3));
  if (in.Coin()) policy.set_min_healthy_time_ns(0);
}

void ChangeGroups(const FeatureTarget& in) {
  auto& groups = *in.job.mutable_groups();
  if (groups.size() > 1 && in.prng.Chance(1, 3))
    return groups.SwapElements(0, 1);
  if (groups.size() > 2 || (groups.size() == 2 && in.prng.Chance(2, 3)))
    return groups.DeleteSubrange(in.Coin() ? 0 : 1, 1);
  std::string name;
  for (const char* unused : {"g10", "g2", "g1"}) {
    if (jobs::FindGroup(in.job, unused) == nullptr) name = unused;
  }
  jobs::Group& second = *groups.Add() = in.group;
  second.set_name(name);
  second.set_count(std::min(second.count(), 2U));
}

void ChangeParent(const FeatureTarget& in) {
  if (in.job.has_periodic()) {
    jobs::Periodic& periodic = *in.job.mutable_periodic();
    periodic.set_disabled(in.prng.Chance(1, 5));
    if (in.prng.Chance(1, 4)) periodic.set_prohibit_overlap(in.Coin());
    if (in.Coin())
      periodic.set_crons(0,
                         absl::StrCat("*/", in.Number(2, 6), " * * * * * *"));
    // The times of a second expression are also those of the first.
    if (periodic.crons_size() == 1 && in.prng.Chance(1, 4))
      periodic.add_crons("* * * * *");
  }
  if (!in.job.has_parameterized()) return;
  jobs::Parameterized& rules = *in.job.mutable_parameterized();
  rules.Clear();
  rules.set_payload(static_cast<jobs::PayloadRule>(in.Number(0, 2)));
  if (in.Coin()) rules.add_meta_required("customer");
  rules.add_meta_optional("note");
  rules.add_meta_optional("tier");
  in.task.set_payload_file(in.Word({"", "input.json", "in/data"}));
}

using JobFeature = void (*)(const FeatureTarget&);
constexpr JobFeature kJobFeatures[] = {
    ChangeMeta,       ChangeProcess,    ChangeProcess,    ChangeResources,
    ChangePorts,      ChangeStopping,   ChangeStopping,   ChangeRestart,
    ChangeReschedule, ChangeConstraint, ChangeConstraint, ChangeDistinct,
    ChangeAffinity,   ChangeSpread,     ChangePriority,   ChangeHealthPolicy,
    ChangeTasks,      ChangeGroups,     ChangeService,    ChangeCheck,
    ChangeTemplate,   ChangeTemplate};

void AddJobFeature(jobs::Job& job, bool with_keys, uint64_t favorites,
                   Prng& prng) {
  jobs::Group& group =
      *job.mutable_groups(static_cast<int>(prng.Below(job.groups_size())));
  jobs::Task& task =
      *group.mutable_tasks(static_cast<int>(prng.Below(group.tasks_size())));
  const FeatureTarget target{job, group, task, with_keys, prng};
  if (target.Coin()) ChangeParent(target);
  if (FocusesOnTasks(favorites) && prng.Chance(3, 4))
    return ChangeTaskBlocks(target);
  Prng favorite(favorites + prng.Below(3));
  DrawFrom(kJobFeatures, target.Coin() ? favorite : prng)(target);
}

void ApplyJobTheme(JobTheme theme, const FeatureTarget& in) {
  in.group.clear_constraints();
  for (jobs::Port& port : *in.group.mutable_ports()) port.clear_number();
  for (jobs::Task& task : *in.group.mutable_tasks()) {
    task.set_args(0, "sound");
    task.set_cpu_mhz(in.Coin() ? 50 : 100);
    task.set_memory_mb(100 / in.group.tasks_size());
    task.set_kill_timeout_ns(in.Millis(100, 400));
    task.clear_templates();
  }
  if (theme == JobTheme::kPlacement) {
    in.group.set_count(in.Number(4, 8));
    if (in.prng.Chance(3, 4)) ChangeSpread(in);
    for (uint32_t left = in.Number(0, 3); left > 1; --left) ChangeAffinity(in);
    if (in.prng.Chance(1, 5)) ChangeDistinct(in);
  }
  if (theme == JobTheme::kPreemption) {
    ChangePriority(in);
    in.task.set_cpu_mhz(100 * in.Number(1, 6));
    in.task.set_memory_mb(100 * in.Number(2, 6));
    if (in.prng.Chance(1, 3)) ChangePorts(in);
  }
  if (theme == JobTheme::kFailures) {
    if (in.prng.Chance(2, 3)) ChangeReschedule(in);
    in.group.set_count(std::min(in.group.count(), 2U));
    in.task.set_args(0, in.Word({"crashes", "crashes", "missing"}));
    in.task.mutable_restart()->Clear();
  }
  if (theme == JobTheme::kDrains) ChangeHealthPolicy(in);
  if (theme != JobTheme::kRollouts) return;
  in.group.set_count(in.Number(1, 3));
  jobs::Rolling& update = *in.group.mutable_update();
  update.set_max_parallel(in.Number(1, 2));
  update.set_healthy_deadline_ns(in.Millis(1500, 2500));
  update.set_progress_deadline_ns(in.prng.Chance(1, 5) ? 0
                                                       : in.Millis(2600, 5000));
  update.set_canaries(in.Number(0, 2));
  update.set_auto_promote(update.canaries() > 0 && in.Coin());
  update.set_auto_revert(in.Coin());
}

// Makes the job valid, and expressible in a job file.
void NormalizeJob(jobs::Job& job) {
  const jobs::Group defaults = DefaultGroupOf(job.type());
  for (jobs::Group& group : *job.mutable_groups()) {
    if (!group.has_restart()) *group.mutable_restart() = defaults.restart();
    if (jobs::IsOnEveryHost(job.type())) {
      *group.mutable_reschedule() = defaults.reschedule();
      group.clear_migrate();
    }
    for (jobs::Constraint& one : *group.mutable_constraints()) {
      if (one.operand() == "distinct_hosts") one.set_right("true");
    }
    for (jobs::Task& task : *group.mutable_tasks()) {
      NormalizeTask(task);
      if (!task.logs_disabled())
        group.set_disk_mb(std::max(group.disk_mb(), 300U));
    }
    NormalizeServices(group);
  }
}

}  // namespace

jobs::Job DrawFileJob(const std::string& id, bool with_keys, uint64_t favorites,
                      Prng& prng) {
  jobs::Job job = DrawJob(id, with_keys, prng);
  if (id == "web1") job.set_name("shop");
  for (uint64_t left = prng.Between(1, 6); left > 0; --left)
    AddJobFeature(job, with_keys, favorites, prng);
  NormalizeJob(job);
  return job;
}

jobs::Job DrawThemedJob(const std::string& id, JobTheme theme, bool with_keys,
                        uint64_t favorites, Prng& prng) {
  jobs::Job job = DrawJob(id, with_keys, prng);
  if (id == "web1") job.set_name("shop");
  job.set_datacenters(0, "*");
  if (theme == JobTheme::kRollouts && job.groups_size() == 1 &&
      prng.Chance(2, 3)) {
    *job.add_groups() = job.groups(0);
    job.mutable_groups(1)->set_name("g2");
  }
  for (jobs::Group& group : *job.mutable_groups())
    ApplyJobTheme(theme,
                  {job, group, *group.mutable_tasks(0), with_keys, prng});
  AddJobFeature(job, with_keys, favorites, prng);
  NormalizeJob(job);
  return job;
}

void VaryFileJob(jobs::Job& job, bool with_keys, uint64_t favorites,
                 Prng& prng) {
  prng.Chance(2, 5) ? Vary(job, prng)
                    : AddJobFeature(job, with_keys, favorites, prng);
  NormalizeJob(job);
}

}  // namespace jaco::sim
