// Converts a compose service's health check, restart policy, resources and
// update settings.

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "jaco/compose/host/service.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

// Returns how long a task may need before its health check gives a result.
int64_t HealthCheckDelay(const jobs::Service& service) {
  if (service.checks().empty()) return 0;
  const jobs::Check& check = service.checks(0);
  return check.restart_grace_ns() +
         2 * (check.interval_ns() + check.timeout_ns());
}

}  // namespace

void FillHealthCheck(const Document& document, Keys& keys,
                     jobs::Service& service) {
  const Value* given = keys["healthcheck"];
  if (given == nullptr) return;
  Keys health(document, given, "healthcheck");
  jobs::Check check;
  check.set_name("healthcheck");
  check.set_type(jobs::CHECK_TYPE_SCRIPT);
  check.set_interval_ns(document.Nanoseconds(health["interval"], 0));
  check.set_timeout_ns(document.Nanoseconds(health["timeout"], 0));
  check.set_restart_limit(document.Count(health["retries"], 0));
  check.set_restart_grace_ns(document.Nanoseconds(health["start_period"], 0));
  // In compose files, 0 selects the default.
  if (check.interval_ns() == 0) check.set_interval_ns(30 * kSecond);
  if (check.timeout_ns() == 0) check.set_timeout_ns(30 * kSecond);
  if (check.restart_limit() == 0) check.set_restart_limit(3);
  const Value* test = health["test"];
  const bool disabled = document.Flag(health["disable"], false);
  health.WarnOfUseless({"start_interval"});
  health.RefuseRest();
  if (disabled) return;
  if (test == nullptr) {
    document.Refuse(
        given->line,
        "healthcheck needs a test; the image's health check is not used");
  } else if (FillTest(document, *test, check)) {
    *service.add_checks() = check;
  }
}

void FillRestart(const Document& document, Keys& keys, jobs::Group& group) {
  const Value* given = keys["restart"];
  if (given == nullptr) return;
  const std::string word = document.Text(given);
  absl::string_view limit = word;
  int32_t attempts = 0;
  jobs::RestartPolicy& restart = *group.mutable_restart();
  restart.set_delay_ns(kSecond);
  if (word == "always" || word == "unless-stopped" || word == "on-failure") {
    restart.set_attempts(10);
    restart.set_interval_ns(60 * kSecond);
    restart.set_waits(true);
  } else if (word == "no" ||
             (absl::ConsumePrefix(&limit, "on-failure:") &&
              absl::SimpleAtoi(limit, &attempts) && attempts >= 0)) {
    restart.set_attempts(attempts);
    restart.set_interval_ns(jobs::kDurationMax.nanoseconds());
    group.mutable_reschedule()->set_unlimited(false);
  } else {
    document.Misfit(
        *given, "no, always, unless-stopped, on-failure or on-failure:N", word);
  }
  if (word == "no" || absl::StartsWith(word, "on-failure")) {
    document.Warn(given->line,
                  "a service is meant to keep running: exit status 0 also "
                  "counts as a failure",
                  restart.attempts() > 0 ? " and causes a restart" : "",
                  "; use a batch job for work that finishes");
  }
  *group.mutable_tasks(0)->mutable_restart() = restart;
}

// Sets the task's CPU and memory. A task has a single amount of each, which is
// both its reservation and its limit. One CPU counts as 1,000 MHz.
void FillResources(const Document& document, Keys& keys, Keys& deploy,
                   jobs::Task& task) {
  Keys resources(document, deploy["resources"], "resources");
  Keys limits(document, resources["limits"], "limits");
  Keys reserved(document, resources["reservations"], "reservations");
  const uint32_t memory =
      MegabytesOf(document, Either(limits["memory"], keys["mem_limit"]));
  const uint32_t memory_min = MegabytesOf(
      document, Either(reserved["memory"], keys["mem_reservation"]));
  const uint32_t cpu =
      MilliCpusOf(document, Either(limits["cpus"], keys["cpus"]));
  const uint32_t cpu_min = MilliCpusOf(document, reserved["cpus"]);
  task.set_memory_mb(
      std::max(memory == 0 ? task.memory_mb() : memory, memory_min));
  task.set_cpu_mhz(std::max(cpu == 0 ? task.cpu_mhz() : cpu, cpu_min));
  resources.RefuseRest();
  limits.RefuseRest({{"pids", ""}});
  reserved.RefuseRest({{"devices generic_resources", ""}});
}

void FillUpdate(const Document& document, Keys& deploy, jobs::Group& group) {
  Keys keys(document, deploy["update_config"], "update_config");
  jobs::Rolling& update = *group.mutable_update();
  // A parallelism of 0 replaces all allocations at once, but the deployment
  // still monitors their health.
  const uint32_t parallelism = document.Count(keys["parallelism"], 1);
  update.set_max_parallel(parallelism == 0 ? jobs::kCountMax : parallelism);
  const int64_t monitor =
      document.Nanoseconds(keys["monitor"], update.min_healthy_time_ns());
  update.set_min_healthy_time_ns(
      std::max(monitor, document.Nanoseconds(keys["delay"], 0)));
  update.set_auto_revert(document.Choice(keys["failure_action"],
                                         {"pause", "rollback"}) == "rollback");
  document.Choice(keys["order"], {"stop-first"});
  keys.RefuseRest({{"max_failure_ratio", ""}});
  const int64_t needed =
      update.min_healthy_time_ns() + HealthCheckDelay(group.services(0));
  update.set_healthy_deadline_ns(
      std::max(update.healthy_deadline_ns(), 2 * needed));
  update.set_progress_deadline_ns(2 * update.healthy_deadline_ns());
}

}  // namespace jaco::compose
