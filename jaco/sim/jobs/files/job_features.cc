#include "jaco/sim/jobs/files/job_features.h"

#include <algorithm>
#include <initializer_list>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/jobs/agent/template_model.h"
#include "jaco/sim/jobs/files/draw_from.h"
#include "jaco/sim/jobs/files/job_defaults.h"
#include "jaco/sim/jobs/models/node_conditions.h"
#include "jaco/sim/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

// The part of a job that a feature changes.
struct FeatureTarget {
  uint32_t Number(uint64_t low, uint64_t high) const {
    return static_cast<uint32_t>(prng.Between(low, high));
  }
  int64_t Millis(uint64_t low, uint64_t high) const {
    return Milliseconds(Number(low, high)).nanoseconds();
  }
  bool Coin() const { return prng.Chance(1, 2); }
  std::string Word(std::initializer_list<const char*> words) const {
    return DrawWord(words, prng);
  }
  std::string Text() const {
    return Word({"", "a", "b", "true", "007", "a,b c", "say \"hi\"\\\t#1",
                 "two\n  lines\n", "caf\u00e9 \U0001F600", "100%{x} $5",
                 "${A:-b}", "${NOMAD_ALLOC_INDEX}-${node.unique.name}",
                 "r${meta.rack}", "${NOMAD_PORT_my-admin}",
                 "${env[\"NOMAD_DC\"]}"});
  }
  void SetPair(std::initializer_list<const char*> keys,
               jobs::Pairs* pairs) const {
    const std::string key = Word(keys);
    jobs::SetValue(key, Text(), pairs);
  }
  // Calls `change` for the job, the group or the task.
  template <typename Change>
  void AtAnyLevel(Change change) const {
    const uint32_t level = Number(0, 2);
    level == 0 ? change(job) : level == 1 ? change(group) : change(task);
  }

  jobs::Job& job;
  jobs::Group& group;
  jobs::Task& task;
  bool with_keys;
  Prng& prng;
};

void ChangeMeta(const FeatureTarget& in) {
  in.AtAnyLevel([&](auto& owner) {
    in.SetPair({"tier", "tier", "my-key.x"}, owner.mutable_meta());
  });
}

void ChangeProcess(const FeatureTarget& in) {
  jobs::Task& task = in.task;
  switch (in.Number(0, 6)) {
    case 0:
      return task.add_args(
          in.Coin() ? in.Text() : in.Word({"${MODE}", "${NOMAD_META_tier}"}));
    case 1:
      return task.set_user(in.Word({"", "app", "www"}));
    case 2:
      return task.set_work_dir(in.Word({"", "/srv", "${NOMAD_TASK_DIR}"}));
    case 3:
      task.set_driver(in.Word({"raw_exec", "exec", "exec"}));
      return task.set_image(in.Word({"", "app:1", "app:2"}));
    case 4:
      task.set_logs_disabled(in.Coin());
      task.set_log_files(in.Number(8, 10));
      return task.set_log_file_mb(in.Number(9, 10));
    default:
      return in.SetPair({"MODE", "a.b"}, task.mutable_env());
  }
}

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

void ChangeStopping(const FeatureTarget& in) {
  switch (in.Number(0, 5)) {
    case 0:
      return in.task.set_kill_signal(in.Word({"", "SIGTERM", "SIGQUIT"}));
    case 1:
      return in.task.set_kill_timeout_ns(in.Millis(0, 3) * 500);
    case 2:
      return in.task.set_shutdown_delay_ns(in.Millis(0, 500));
    case 3:
      return in.group.set_stop_on_client_after_ns(
          in.Coin() ? 0 : in.Millis(3000, 6000));
    default:
      return in.group.set_shutdown_delay_ns(in.Millis(0, 800));
  }
}

void ChangeRestart(const FeatureTarget& in) {
  jobs::RestartPolicy& policy = *in.task.mutable_restart();
  policy.set_attempts(in.Number(0, 3));
  policy.set_interval_ns(in.Millis(1, 8) * 1000);
  policy.set_delay_ns(policy.interval_ns() / 12 * in.Number(0, 4));
  policy.set_waits(policy.attempts() > 0 && in.Coin());
  if (in.Coin()) *in.group.mutable_restart() = policy;
  if (in.Coin()) in.task.set_args(0, "crashes");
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

void ChangeTasks(const FeatureTarget& in) {
  if (in.group.tasks_size() == 1) {
    jobs::Task& second = *in.group.add_tasks() = in.task;
    second.set_name("t2");
    second.clear_templates();
    second.set_args(0, in.Word({"sound", "sound", "crashes"}));
  } else if (in.Coin()) {
    in.group.mutable_tasks()->RemoveLast();
  }
  const std::string leader = in.Word({"", "t1", "t2"});
  for (jobs::Task& task : *in.group.mutable_tasks())
    task.set_leader(task.name() == leader);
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

jobs::Service& PickService(const FeatureTarget& in) {
  const int position =
      std::min(static_cast<int>(in.Number(0, 1)), in.group.services_size());
  if (position < in.group.services_size())
    return *in.group.mutable_services(position);
  jobs::Service& service = *in.group.add_services();
  service.set_task(in.Word({"", "t1", "t2"}));
  service.set_port(in.Word({"80", "http"}));
  service.set_name(position == 0
                       ? in.job.id()
                       : absl::StrCat(in.job.name(), "-", in.group.name()));
  return service;
}

void ChangeService(const FeatureTarget& in) {
  if (jobs::IsBatch(in.job.type())) return;
  jobs::Service& service = PickService(in);
  if (in.prng.Chance(1, 6)) return service.set_port(in.Word({"80", "http"}));
  if (in.prng.Chance(1, 6))
    return service.set_address(
        in.Word({"", "10.9.9.9", "fd00::9", "db.example"}));
  if (service.name() != in.job.id() && in.Coin())
    return service.set_name(in.Word({"extra", "Other"}));
  auto& tags =
      in.Coin() ? *service.mutable_tags() : *service.mutable_canary_tags();
  if (tags.size() > 1) tags.Clear();
  tags.Add(in.Word({"blue", "v1.2", "i${NOMAD_ALLOC_INDEX}"}));
}

void ChangeCheck(const FeatureTarget& in) {
  if (jobs::IsBatch(in.job.type())) return;
  jobs::Service& service = PickService(in);
  if (service.checks_size() > 1) service.clear_checks();
  jobs::Check& check = *service.add_checks();
  check.set_name(service.checks_size() == 1
                     ? absl::StrCat("service: \"", service.name(), "\" check")
                     : "second");
  check.set_type(static_cast<jobs::CheckType>(in.Number(0, 2)));
  check.set_interval_ns(in.Millis(400, 1200));
  check.set_port(in.Word({"", "", "81"}));
  if (service.task().empty()) check.set_task(in.Word({"", "t1", "t2"}));
  if (check.type() == jobs::CHECK_TYPE_HTTP) {
    check.set_path(in.Word({"/", "/ready?i=${NOMAD_ALLOC_INDEX}"}));
    check.set_method(in.Word({"GET", "POST"}));
    check.set_body(in.Word({"", "ping"}));
    if (in.Coin())
      jobs::SetValue("X-Index", "${NOMAD_ALLOC_INDEX}",
                     check.mutable_headers());
  } else if (check.type() == jobs::CHECK_TYPE_SCRIPT) {
    check.set_command("probe");
    check.add_args(in.Word({"-q", "${NOMAD_ALLOC_INDEX}"}));
  }
  check.set_restart_limit(in.Number(0, 3));
  if (check.restart_limit() > 0)
    check.set_restart_grace_ns(in.Millis(1, 4) * 500);
  if (in.Coin()) in.task.set_args(0, in.Word({"flaps", "flaps", "sick"}));
}

void ChangeTemplate(const FeatureTarget& in) {
  if (in.task.templates_size() > 2) in.task.clear_templates();
  jobs::Template& one = *in.task.add_templates();
  one.set_destination(absl::StrCat(in.Word({"local", "secrets"}), "/file",
                                   in.task.templates_size()));
  one.set_change_mode(static_cast<jobs::ChangeMode>(in.Number(0, 2)));
  one.set_change_signal(in.Word({"SIGHUP", "SIGUSR1"}));
  one.set_mode(in.Coin() ? 0644 : 0750);
  if (in.Coin()) one.set_splay_ns(in.Millis(0, 1000));
  one.set_is_env(in.with_keys &&
                 one.change_mode() != jobs::CHANGE_MODE_SIGNAL &&
                 in.prng.Chance(1, 3));
  one.set_text(one.is_env() ? EnvTemplateText()
                            : DrawTemplateText(in.with_keys,
                                               one.change_mode() !=
                                                   jobs::CHANGE_MODE_RESTART,
                                               in.prng));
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

void NormalizeTask(jobs::Task& task) {
  if (task.log_files() == 0) {
    task.set_log_files(10);
    task.set_log_file_mb(10);
  }
  for (jobs::Template& one : *task.mutable_templates()) {
    if (one.mode() == 0) one.set_mode(0644);
    if (one.change_mode() != jobs::CHANGE_MODE_SIGNAL)
      one.clear_change_signal();
    // A sandboxed task sees only its subdirectories.
    if (!absl::StrContains(one.destination(), '/')) task.set_driver("raw_exec");
  }
  if (task.driver() != "exec") task.clear_image();
}

void NormalizeServices(jobs::Group& group) {
  const bool has_http =
      !group.ports().empty() && group.ports(0).label() == "http";
  for (jobs::Service& service : *group.mutable_services()) {
    if (jobs::FindTask(group, service.task()) == nullptr) service.clear_task();
    if (!has_http) service.set_port("80");
  }
  if (group.services_size() == 2 &&
      group.services(0).task() > group.services(1).task())
    group.mutable_services()->SwapElements(0, 1);
  // The model of the agent tells checks apart by their timeouts.
  int64_t timeout_ms = 200;
  for (jobs::Service& service : *group.mutable_services()) {
    for (jobs::Check& check : *service.mutable_checks()) {
      if (jobs::FindTask(group, check.task()) == nullptr) check.clear_task();
      check.set_timeout_ns(Milliseconds(timeout_ms++).nanoseconds());
    }
  }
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
