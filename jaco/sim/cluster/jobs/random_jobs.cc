#include "jaco/sim/cluster/jobs/random_jobs.h"

#include <iterator>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/sim/cluster/jobs/compose_files.h"

namespace jaco::sim {
namespace {

int64_t DrawNs(Prng& prng, Duration low, Duration high) {
  return prng.Between(low, high).nanoseconds();
}

uint32_t DrawNumber(Prng& prng, uint64_t low, uint64_t high) {
  return static_cast<uint32_t>(prng.Between(low, high));
}

uint32_t CountMaxOf(const jobs::Job& job) {
  if (job.type() == jobs::JOB_TYPE_SYSTEM) return 1;
  return jobs::IsParent(job) || job.type() == jobs::JOB_TYPE_SYSBATCH ? 2 : 5;
}

// Sets the task's arguments. The first says how the program fails, if it does.
void DrawProgram(jobs::Task& task, Prng& prng) {
  task.clear_args();
  constexpr const char* kFaults[] = {"crashes", "crashes", "missing", "sick",
                                     "flaps"};
  task.add_args(prng.Chance(2, 3) ? "sound"
                                  : kFaults[prng.Below(std::size(kFaults))]);
  task.add_args(absl::StrCat("v", prng.Below(1000)));
}

void DrawSize(jobs::Task& task, Prng& prng) {
  task.set_cpu_mhz(100 * DrawNumber(prng, 1, 3));
  task.set_memory_mb(100 * DrawNumber(prng, 1, 4));
}

void DrawPreferences(jobs::Group& group, Prng& prng) {
  group.clear_affinities();
  group.clear_spreads();
  if (prng.Chance(1, 8)) {
    jobs::Affinity& affinity = *group.add_affinities();
    affinity.set_weight(prng.Chance(1, 2) ? 50 : -100);
    affinity.mutable_condition()->set_left("${node.unique.name}");
    affinity.mutable_condition()->set_operand("regexp");
    affinity.mutable_condition()->set_right("h[12]$");
  }
  if (!prng.Chance(1, 6)) return;
  jobs::Spread& spread = *group.add_spreads();
  spread.set_attribute("${meta.rack}");
  spread.set_weight(50);
  if (!prng.Chance(1, 2)) return;
  spread.add_targets()->set_value("0");
  spread.mutable_targets(0)->set_percent(25 * DrawNumber(prng, 0, 4));
}

void DrawConstraints(jobs::Group& group, jobs::JobType type, Prng& prng) {
  group.clear_constraints();
  if (!jobs::IsOnEveryHost(type)) {
    DrawPreferences(group, prng);
    if (prng.Chance(1, 5)) {
      group.add_constraints()->set_operand(std::string(jobs::kDistinctHosts));
    } else if (prng.Chance(1, 10)) {
      jobs::Constraint& constraint = *group.add_constraints();
      constraint.set_operand(std::string(jobs::kDistinctProperty));
      constraint.set_left("${meta.rack}");
      constraint.set_right("2");
    }
  }
  if (!prng.Chance(1, 5)) return;
  jobs::Constraint& constraint = *group.add_constraints();
  constraint.set_left("${meta.rack}");
  constraint.set_operand(prng.Chance(1, 2) ? "=" : "!=");
  constraint.set_right(absl::StrCat(prng.Below(2)));
}

void DrawDeployment(jobs::Rolling& update, Prng& prng) {
  const Duration timeout = prng.Between(Milliseconds(1500), Seconds(3));
  update.set_healthy_deadline_ns(timeout.nanoseconds());
  if (!prng.Chance(1, 6)) {
    update.set_progress_deadline_ns(
        DrawNs(prng, timeout + Seconds(1), Seconds(7)));
  }
  update.set_auto_revert(prng.Chance(1, 2));
  if (prng.Chance(1, 2)) update.set_canaries(DrawNumber(prng, 1, 2));
  update.set_auto_promote(update.canaries() > 0 && prng.Chance(1, 2));
  if (prng.Chance(1, 12)) update.set_health_check(jobs::HEALTH_CHECK_MANUAL);
}

void DrawPolicies(jobs::Group& group, jobs::JobType type, Prng& prng) {
  jobs::ReschedulePolicy& policy = *group.mutable_reschedule();
  policy.set_unlimited(prng.Chance(1, 2));
  policy.set_attempts(policy.unlimited() ? 0 : DrawNumber(prng, 0, 2));
  policy.set_interval_ns(jobs::kDurationMax.nanoseconds());
  policy.set_delay_ns(DrawNs(prng, Seconds(1), Seconds(4)));
  policy.set_delay_function(static_cast<jobs::DelayFunction>(prng.Below(3)));
  policy.set_max_delay_ns(Seconds(5).nanoseconds());
  if (jobs::IsBatch(type)) return;
  for (jobs::Rolling* rolling :
       {group.mutable_update(), group.mutable_migrate()}) {
    rolling->Clear();
    rolling->set_max_parallel(prng.Chance(2, 3) ? 1 : DrawNumber(prng, 0, 2));
    rolling->set_min_healthy_time_ns(DrawNs(prng, Duration(), Seconds(1)));
  }
  if (type != jobs::JOB_TYPE_SERVICE) return;
  group.set_rebalance(prng.Chance(1, 3));
  if (group.update().max_parallel() > 0 && prng.Chance(4, 5)) {
    DrawDeployment(*group.mutable_update(), prng);
  }
}

void DrawService(const std::string& name, jobs::Group& group, Prng& prng) {
  jobs::Service& service = *group.add_services();
  service.set_name(name);
  service.set_task("t1");
  service.set_port("80");
  if (prng.Chance(1, 4)) return;
  jobs::Check& check = *service.add_checks();
  check.set_name("alive");
  check.set_interval_ns(DrawNs(prng, Milliseconds(300), Seconds(1)));
  check.set_timeout_ns(Milliseconds(200).nanoseconds());
  if (!prng.Chance(1, 4)) return;
  check.set_restart_limit(DrawNumber(prng, 1, 3));
  check.set_restart_grace_ns(Seconds(1).nanoseconds());
}

// Adds a random template. A template that watches the service never restarts
// its task, because the restart would change the service and loop forever.
void DrawTemplate(jobs::Task& task, bool with_keys, Prng& prng) {
  jobs::Template& one = *task.add_templates();
  one.set_change_mode(
      static_cast<jobs::ChangeMode>(prng.Between(with_keys ? 0 : 1, 2)));
  one.set_change_signal("SIGHUP");
  if (prng.Chance(1, 2)) one.set_splay_ns(DrawNs(prng, Duration(), Seconds(1)));
  if (one.change_mode() != jobs::CHANGE_MODE_RESTART &&
      (!with_keys || prng.Chance(1, 2))) {
    one.set_destination(kWatchedService);
    one.set_text(absl::StrCat("{{ range service `", kWatchedService,
                              "` }}{{ .AllocID }} {{ end }}"));
    return;
  }
  one.set_destination(kConfigKey);
  one.set_text(prng.Chance(1, 3) ? absl::StrCat("{{ key `", kConfigKey, "` }}")
                                 : absl::StrCat("{{ keyOrDefault `", kConfigKey,
                                                "` `none` }}"));
}

jobs::Task DrawTask(int number, bool is_service, Prng& prng) {
  jobs::Task task;
  task.set_name(absl::StrCat("t", number));
  task.set_driver("raw_exec");
  task.set_command(is_service ? "serve" : "work");
  DrawProgram(task, prng);
  DrawSize(task, prng);
  task.set_kill_timeout_ns(DrawNs(prng, Milliseconds(100), Seconds(2)));
  task.set_logs_disabled(true);
  jobs::RestartPolicy& restart = *task.mutable_restart();
  restart.set_attempts(DrawNumber(prng, 0, 2));
  restart.set_interval_ns(Seconds(5).nanoseconds());
  restart.set_delay_ns(DrawNs(prng, Duration(), Milliseconds(500)));
  restart.set_waits(restart.attempts() > 0 && prng.Chance(1, 4));
  return task;
}

jobs::Group DrawGroup(int number, const jobs::Job& job, bool with_keys,
                      Prng& prng) {
  const bool is_service = !jobs::IsBatch(job.type());
  jobs::Group group;
  group.set_name(absl::StrCat("g", number));
  group.set_count(DrawNumber(
      prng, 1,
      CountMaxOf(job) - (job.type() == jobs::JOB_TYPE_SERVICE ? 1 : 0)));
  group.set_disk_mb(10);
  *group.add_tasks() = DrawTask(1, is_service, prng);
  if (prng.Chance(1, 5)) {
    *group.add_tasks() = DrawTask(2, is_service, prng);
    group.mutable_tasks(0)->set_leader(prng.Chance(1, 2));
  }
  if (prng.Chance(1, 2)) {
    jobs::Port& port = *group.add_ports();
    port.set_label("http");
    if (prng.Chance(1, 3)) port.set_number(8080);
  }
  if (prng.Chance(1, 4)) {
    group.set_stop_on_client_after_ns(DrawNs(prng, Seconds(2), Seconds(6)));
  }
  if (prng.Chance(1, 6)) {
    group.set_shutdown_delay_ns(DrawNs(prng, Duration(), Seconds(1)));
  }
  if (is_service && prng.Chance(2, 3)) DrawService(job.id(), group, prng);
  if (is_service && prng.Chance(1, 4))
    DrawTemplate(*group.mutable_tasks(0), with_keys, prng);
  DrawConstraints(group, job.type(), prng);
  DrawPolicies(group, job.type(), prng);
  return group;
}

void DrawKind(jobs::Job& job, Prng& prng) {
  const std::string& id = job.id();
  job.set_type(absl::StartsWith(id, "web")   ? jobs::JOB_TYPE_SERVICE
               : id == "system"              ? jobs::JOB_TYPE_SYSTEM
               : absl::StartsWith(id, "sys") ? jobs::JOB_TYPE_SYSBATCH
                                             : jobs::JOB_TYPE_BATCH);
  if (absl::StrContains(id, "param")) job.mutable_parameterized();
  if (!absl::StrContains(id, "cron")) return;
  jobs::Periodic& periodic = *job.mutable_periodic();
  periodic.add_crons(absl::StrCat("*/", prng.Between(2, 6), " * * * * * *"));
  periodic.set_prohibit_overlap(prng.Chance(2, 3));
  if (prng.Chance(1, 2)) periodic.set_time_zone("Sim/Fickle");
}

}  // namespace

jobs::HostFacts DrawHost(uint32_t number, Prng& prng) {
  jobs::HostFacts facts;
  facts.set_name(absl::StrCat("h", number));
  facts.set_datacenter(prng.Chance(3, 4) ? "dc1" : "dc2");
  facts.set_address(absl::StrCat("10.0.1.", number));
  facts.mutable_capacity()->set_cpu_mhz(100 * prng.Between(6, 20));
  facts.mutable_capacity()->set_memory_mb(100 * prng.Between(6, 20));
  facts.mutable_capacity()->set_disk_mb(100'000);
  jobs::SetValue("driver.raw_exec", "1", facts.mutable_attributes());
  jobs::SetValue(jobs::kKnowsServices, "true", facts.mutable_attributes());
  jobs::SetValue(jobs::kAgentLevel, "8", facts.mutable_attributes());
  jobs::SetValue("rack", absl::StrCat(number % 2), facts.mutable_meta());
  return facts;
}

std::string DrawJobId(Prng& prng) {
  constexpr const char* kIds[] = {
      "web0",   "web0",   "web0",   "web1",   "web1",     "web1", "web2",
      "batch3", "batch4", "system", "system", "sysbatch", "cron", "param"};
  return kIds[prng.Below(std::size(kIds))];
}

jobs::Job DrawJob(const std::string& id, bool with_keys, Prng& prng) {
  jobs::Job job;
  job.set_id(id);
  job.set_name(id);
  DrawKind(job, prng);
  job.set_priority(DrawNumber(prng, 1, 100));
  job.add_datacenters(prng.Chance(3, 4) ? "*" : "dc1");
  *job.add_groups() = DrawGroup(1, job, with_keys, prng);
  if (prng.Chance(1, 5)) *job.add_groups() = DrawGroup(2, job, with_keys, prng);
  return job;
}

void Vary(jobs::Job& job, Prng& prng) {
  jobs::Group& group =
      *job.mutable_groups(static_cast<int>(prng.Below(job.groups_size())));
  switch (prng.Below(7)) {
    case 0:
    case 1:
      return group.set_count(DrawNumber(prng, 0, CountMaxOf(job)));
    case 2:
      return DrawSize(*group.mutable_tasks(0), prng);
    case 3:
      return DrawConstraints(group, job.type(), prng);
    case 4:
      return DrawPolicies(group, job.type(), prng);
    default:
      return DrawProgram(*group.mutable_tasks(0), prng);
  }
}

ProgramBehavior DrawProgramBehavior(const agent::ProcessSpec& spec, bool healed,
                                    Prng& prng) {
  ProgramBehavior conduct;
  conduct.obeys_after =
      prng.Chance(1, 4) ? Seconds(100) : prng.Tail(Milliseconds(50));
  const bool is_work =
      spec.command == "work" ||
      (spec.isolation.has_value() && spec.isolation->image == kWorkImage);
  if (is_work) {
    conduct.exits_after = prng.Between(Duration(), Seconds(4));
  }
  const std::string& program = spec.args.front();
  if (healed || (program != "crashes" && program != "missing")) return conduct;
  conduct.starts = program != "missing";
  conduct.exits_after = prng.Between(Duration(), Seconds(1));
  conduct.exit_code = is_work || prng.Chance(2, 3) ? 1 : 0;
  return conduct;
}

bool DrawAnswer(const std::string& program, Duration age, bool healed,
                Prng& prng) {
  if (age < Milliseconds(200)) return false;
  return healed ||
         (program != "sick" && (program != "flaps" || prng.Chance(2, 3)));
}

}  // namespace jaco::sim
