// Assembles a group's restart, reschedule, update and migrate policies.

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::file {
namespace {

constexpr int64_t kHour = 3600 * kSecond;
constexpr int64_t kUsualMinHealthyTime = 10 * kSecond;
constexpr int64_t kUsualHealthyDeadline = 300 * kSecond;
constexpr int64_t kUsualProgressDeadline = 600 * kSecond;

ReschedulePolicy RescheduleOf(bool batch, const Layers& given) {
  ReschedulePolicy policy;
  const bool endless = !batch && given.Count("attempts", 0) == 0;
  policy.set_unlimited(given.Number("unlimited", endless) != 0);
  policy.set_attempts(given.Count("attempts", batch && !policy.unlimited()));
  policy.set_interval_ns(given.Number("interval", batch ? 24 * kHour : 0));
  policy.set_delay_ns(given.Number("delay", (batch ? 5 : 30) * kSecond));
  policy.set_max_delay_ns(given.Number("max_delay", batch ? 0 : kHour));
  const std::string function =
      given.Text("delay_function", batch ? "constant" : "exponential");
  policy.set_delay_function(function == "constant" ? DELAY_FUNCTION_CONSTANT
                            : function == "fibonacci"
                                ? DELAY_FUNCTION_FIBONACCI
                                : DELAY_FUNCTION_EXPONENTIAL);
  return policy;
}

Rolling PaceOf(const Layers& given) {
  Rolling rolling;
  rolling.set_max_parallel(given.Count("max_parallel", 1));
  rolling.set_min_healthy_time_ns(
      given.Number("min_healthy_time", kUsualMinHealthyTime));
  const std::string check = given.Text("health_check", "checks");
  rolling.set_health_check(check == "task_states" ? HEALTH_CHECK_TASK_STATES
                           : check == "manual"    ? HEALTH_CHECK_MANUAL
                                                  : HEALTH_CHECK_CHECKS);
  return rolling;
}

Rolling UpdateOf(const Layers& given) {
  Rolling rolling = PaceOf(given);
  rolling.set_healthy_deadline_ns(
      given.Number("healthy_deadline", kUsualHealthyDeadline));
  rolling.set_progress_deadline_ns(
      given.Number("progress_deadline", kUsualProgressDeadline));
  if (rolling.max_parallel() == 0) {
    // As in Nomad, this turns off deployments and the settings for them.
    if (rolling.health_check() == HEALTH_CHECK_MANUAL)
      rolling.clear_health_check();
    return rolling;
  }
  rolling.set_canaries(given.Count("canary", 0));
  rolling.set_auto_revert(given.Number("auto_revert", 0) != 0);
  rolling.set_auto_promote(given.Number("auto_promote", 0) != 0);
  return rolling;
}

// Returns true if an `update` or `migrate` setting is zero or the default.
bool IsUsual(const Setting& setting) {
  const int64_t usual =
      setting.key == "max_parallel"        ? 1
      : setting.key == "min_healthy_time"  ? kUsualMinHealthyTime
      : setting.key == "healthy_deadline"  ? kUsualHealthyDeadline
      : setting.key == "progress_deadline" ? kUsualProgressDeadline
                                           : 0;
  return (setting.number == 0 || setting.number == usual) &&
         setting.text != "manual";
}

// Rejects an `update` or `migrate` block. In JSON, a block with only zeros and
// defaults is allowed, because clients send one for every job type.
void RefuseRolling(const Assembly& assembly, const Setting* block) {
  if (block == nullptr) return;
  if (assembly.form == Form::kHcl ||
      !std::all_of(block->members.begin(), block->members.end(), IsUsual)) {
    assembly.RefuseForType(*block);
  }
}

// A system job has deployments only if it has an `update` block. The default
// deadlines are left out if they would be unused or would invalidate the block.
Rolling UpdateOfSystem(const Layers& given, bool has_block) {
  Rolling update = UpdateOf(given);
  const bool deploys =
      has_block && update.max_parallel() > 0 &&
      update.min_healthy_time_ns() < update.healthy_deadline_ns();
  if (!deploys && given.Number("healthy_deadline", 0) == 0 &&
      given.Number("progress_deadline", 0) == 0 && !update.auto_revert() &&
      update.canaries() == 0 && update.health_check() != HEALTH_CHECK_MANUAL) {
    update.clear_healthy_deadline_ns();
    update.clear_progress_deadline_ns();
  }
  return update;
}

// Returns true if meta enables rebalancing. This alternative exists because
// Nomad's CLI rejects `rebalance` in a `migrate` block but accepts any meta
// key.
bool MetaSaysRebalance(const Job& job, const Group& group) {
  const std::string* word = FindValue(group.meta(), "rebalance");
  if (word == nullptr) word = FindValue(job.meta(), "rebalance");
  return word != nullptr && absl::EqualsIgnoreCase(*word, "true");
}

}  // namespace

RestartPolicy RestartOf(JobType type, const Layers& given) {
  const bool batch = IsBatch(type);
  RestartPolicy policy;
  policy.set_attempts(given.Count("attempts", batch ? 3 : 2));
  policy.set_interval_ns(
      given.Number("interval", batch ? 24 * kHour : kHour / 2));
  policy.set_delay_ns(given.Number("delay", 15 * kSecond));
  policy.set_waits(given.Text("mode", "fail") == "delay");
  return policy;
}

void CheckPolicies(const Assembly& assembly, const Setting& owner) {
  const JobType type = assembly.job.type();
  if (type == JOB_TYPE_SERVICE) return;
  if (type != JOB_TYPE_SYSTEM) {
    RefuseRolling(assembly, owner.Find("update"));
  }
  RefuseRolling(assembly, owner.Find("migrate"));
  const Setting* reschedule = owner.Find("reschedule");
  if (IsOnEveryHost(type) && reschedule != nullptr &&
      (assembly.form == Form::kHcl || !reschedule->IsEmpty())) {
    assembly.RefuseForType(*reschedule);
  }
  if (const Setting& meta = owner.Block("meta");
      meta.pairs.contains("rebalance")) {
    assembly.Warn(meta, "rebalance moves only the allocations of a service");
  }
}

void FillPolicies(const Assembly& assembly, const Setting& given,
                  Group& group) {
  const JobType type = assembly.job.type();
  const Layers reschedule{&given.Block("reschedule"), &assembly.reschedule};
  const Layers update{&given.Block("update"), &assembly.update};
  const Layers migrate{&given.Block("migrate"), &assembly.migrate};
  *group.mutable_restart() =
      RestartOf(type, {&given.Block("restart"), &assembly.restart});
  if (type == JOB_TYPE_SYSBATCH) {
    group.mutable_reschedule();
  } else if (type == JOB_TYPE_BATCH) {
    *group.mutable_reschedule() = RescheduleOf(true, reschedule);
  } else if (type == JOB_TYPE_SYSTEM) {
    *group.mutable_reschedule() = RescheduleOf(false, {});
    *group.mutable_update() =
        UpdateOfSystem(update, given.Find("update") != nullptr ||
                                   !assembly.update.key.empty());
  } else {
    *group.mutable_reschedule() = RescheduleOf(false, reschedule);
    *group.mutable_update() = UpdateOf(update);
    *group.mutable_migrate() = PaceOf(migrate);
    group.set_rebalance(migrate.Number("rebalance", 0) != 0 ||
                        MetaSaysRebalance(assembly.job, group));
  }
}

}  // namespace jaco::jobs::file
