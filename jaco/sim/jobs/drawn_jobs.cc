#include "jaco/sim/jobs/drawn_jobs.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/constraint.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/limits.h"

namespace jaco::sim {
namespace {

int64_t DrawNs(Prng& prng, Duration low, Duration high) {
  return prng.Between(low, high).nanoseconds();
}

uint32_t DrawNumber(Prng& prng, uint64_t low, uint64_t high) {
  return static_cast<uint32_t>(prng.Between(low, high));
}

// The first argument says how the program fails, if at all.
void DrawProgram(jobs::Task& task, Prng& prng) {
  task.clear_args();
  task.add_args(prng.Chance(3, 4)   ? "sound"
                : prng.Chance(3, 4) ? "crashes"
                                    : "missing");
  task.add_args(absl::StrCat("v", prng.Below(1000)));
}

void DrawSize(jobs::Task& task, Prng& prng) {
  task.set_cpu_mhz(100 * DrawNumber(prng, 1, 3));
  task.set_memory_mb(100 * DrawNumber(prng, 1, 4));
}

void DrawConstraints(jobs::Group& group, Prng& prng) {
  group.clear_constraints();
  if (prng.Chance(1, 5)) {
    group.add_constraints()->set_operand(std::string(jobs::kDistinctHosts));
  }
  if (!prng.Chance(1, 5)) return;
  jobs::Constraint& constraint = *group.add_constraints();
  constraint.set_left("${meta.rack}");
  constraint.set_operand(prng.Chance(1, 2) ? "=" : "!=");
  constraint.set_right(absl::StrCat(prng.Below(2)));
}

void DrawPolicies(jobs::Group& group, bool is_service, Prng& prng) {
  jobs::ReschedulePolicy& policy = *group.mutable_reschedule();
  policy.set_unlimited(prng.Chance(1, 2));
  policy.set_attempts(policy.unlimited() ? 0 : DrawNumber(prng, 0, 2));
  policy.set_interval_ns(jobs::kDurationMax.nanoseconds());
  policy.set_delay_ns(DrawNs(prng, Seconds(1), Seconds(4)));
  policy.set_delay_function(static_cast<jobs::DelayFunction>(prng.Below(3)));
  policy.set_max_delay_ns(Seconds(5).nanoseconds());
  if (!is_service) return;
  for (jobs::Rolling* rolling :
       {group.mutable_update(), group.mutable_migrate()}) {
    rolling->set_max_parallel(prng.Chance(2, 3) ? 1 : DrawNumber(prng, 0, 2));
    rolling->set_min_healthy_time_ns(DrawNs(prng, Duration(), Seconds(1)));
  }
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

jobs::Group DrawGroup(int number, bool is_service, Prng& prng) {
  jobs::Group group;
  group.set_name(absl::StrCat("g", number));
  group.set_count(DrawNumber(prng, 1, 4));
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
  DrawConstraints(group, prng);
  DrawPolicies(group, is_service, prng);
  return group;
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
  jobs::SetValue("rack", absl::StrCat(number % 2), facts.mutable_meta());
  return facts;
}

std::string DrawJobId(Prng& prng) {
  const uint64_t number = prng.Below(5);
  return absl::StrCat(number < 3 ? "web" : "batch", number);
}

jobs::Job DrawJob(const std::string& id, Prng& prng) {
  const bool is_service = absl::StartsWith(id, "web");
  jobs::Job job;
  job.set_id(id);
  job.set_name(id);
  job.set_type(is_service ? jobs::JOB_TYPE_SERVICE : jobs::JOB_TYPE_BATCH);
  job.set_priority(DrawNumber(prng, 1, 100));
  job.add_datacenters(prng.Chance(3, 4) ? "*" : "dc1");
  *job.add_groups() = DrawGroup(1, is_service, prng);
  if (prng.Chance(1, 5)) *job.add_groups() = DrawGroup(2, is_service, prng);
  return job;
}

void Vary(jobs::Job& job, Prng& prng) {
  jobs::Group& group =
      *job.mutable_groups(static_cast<int>(prng.Below(job.groups_size())));
  switch (prng.Below(7)) {
    case 0:
    case 1:
      return group.set_count(DrawNumber(prng, 0, 5));
    case 2:
      return DrawSize(*group.mutable_tasks(0), prng);
    case 3:
      return DrawConstraints(group, prng);
    case 4:
      return DrawPolicies(group, job.type() == jobs::JOB_TYPE_SERVICE, prng);
    default:
      return DrawProgram(*group.mutable_tasks(0), prng);
  }
}

Conduct DrawConduct(const env::ProcessSpec& spec, bool healed, Prng& prng) {
  Conduct conduct;
  conduct.obeys_after =
      prng.Chance(1, 4) ? Seconds(100) : prng.Tail(Milliseconds(50));
  if (spec.command == "work") {
    conduct.exits_after = prng.Between(Duration(), Seconds(4));
  }
  if (healed || spec.args.front() == "sound") return conduct;
  conduct.starts = spec.args.front() != "missing";
  conduct.exits_after = prng.Between(Duration(), Seconds(1));
  conduct.exit_code = spec.command == "work" || prng.Chance(2, 3) ? 1 : 0;
  return conduct;
}

}  // namespace jaco::sim
