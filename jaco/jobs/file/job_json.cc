#include <boost/json/value.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "jaco/base/time.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/json_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {
namespace {

namespace json = boost::json;
using file::JsonOfEach;
using file::JsonOfPairs;
using file::JsonOfTexts;
using file::Members;
using file::TextOr;

json::object JsonOfConstraint(const Constraint& constraint) {
  return Members()
      .Add("LTarget", constraint.left())
      .Add("RTarget", constraint.right())
      .Add("Operand", constraint.operand())
      .Done();
}

json::object JsonOfAffinity(const Affinity& affinity) {
  json::object object = JsonOfConstraint(affinity.condition());
  object["Weight"] = affinity.weight();
  return object;
}

json::object JsonOfTarget(const SpreadTarget& target) {
  return Members()
      .Add("Value", target.value())
      .Add("Percent", int64_t{target.percent()})
      .Done();
}

json::object JsonOfSpread(const Spread& spread) {
  return Members()
      .Add("Attribute", spread.attribute())
      .Add("Weight", int64_t{spread.weight()})
      .Add("SpreadTarget", JsonOfEach(spread.targets(), JsonOfTarget))
      .Done();
}

json::value JsonOfPeriodic(const Job& job) {
  if (!job.has_periodic()) return nullptr;
  const Periodic& periodic = job.periodic();
  const bool one = periodic.crons_size() == 1 && !periodic.crons(0).empty();
  return Members()
      .Add("Enabled", !periodic.disabled())
      .Add("Spec", one ? periodic.crons(0) : "")
      .Add("Specs", one ? json::value() : JsonOfTexts(periodic.crons()))
      .Add("SpecType", "cron")
      .Add("ProhibitOverlap", periodic.prohibit_overlap())
      .Add("TimeZone",
           periodic.time_zone().empty() ? "UTC" : periodic.time_zone())
      .Done();
}

json::value JsonOfParameterized(const Job& job) {
  if (!job.has_parameterized()) return nullptr;
  const PayloadRule rule = job.parameterized().payload();
  return Members()
      .Add("Payload", rule == PAYLOAD_RULE_REQUIRED    ? "required"
                      : rule == PAYLOAD_RULE_FORBIDDEN ? "forbidden"
                                                       : "optional")
      .Add("MetaRequired", JsonOfTexts(job.parameterized().meta_required()))
      .Add("MetaOptional", JsonOfTexts(job.parameterized().meta_optional()))
      .Done();
}

json::object JsonOfRestart(const RestartPolicy& policy, bool renders) {
  return Members()
      .Add("Attempts", int64_t{policy.attempts()})
      .Add("Interval", policy.interval_ns())
      .Add("Delay", policy.delay_ns())
      .Add("Mode", policy.waits() ? "delay" : "fail")
      .Add("RenderTemplates", renders)
      .Done();
}

json::object JsonOfReschedule(const ReschedulePolicy& policy) {
  const DelayFunction function = policy.delay_function();
  return Members()
      .Add("Attempts", int64_t{policy.attempts()})
      .Add("Interval", policy.interval_ns())
      .Add("Delay", policy.delay_ns())
      .Add("DelayFunction", function == DELAY_FUNCTION_CONSTANT ? "constant"
                            : function == DELAY_FUNCTION_FIBONACCI
                                ? "fibonacci"
                                : "exponential")
      .Add("MaxDelay", policy.max_delay_ns())
      .Add("Unlimited", policy.unlimited())
      .Done();
}

json::object JsonOfPace(const Rolling& rolling) {
  const HealthCheck check = rolling.health_check();
  return Members()
      .Add("MaxParallel", int64_t{rolling.max_parallel()})
      .Add("HealthCheck", check == HEALTH_CHECK_TASK_STATES ? "task_states"
                          : check == HEALTH_CHECK_MANUAL    ? "manual"
                                                            : "checks")
      .Add("MinHealthyTime", rolling.min_healthy_time_ns())
      .Done();
}

json::object JsonOfMigrate(const Group& group) {
  json::object migrate = JsonOfPace(group.migrate());
  migrate["HealthyDeadline"] = Seconds(300).nanoseconds();
  if (group.rebalance()) migrate["Rebalance"] = true;
  return migrate;
}

json::object JsonOfUpdate(const Rolling& rolling) {
  json::object update = JsonOfPace(rolling);
  update["HealthyDeadline"] = rolling.healthy_deadline_ns();
  update["ProgressDeadline"] = rolling.progress_deadline_ns();
  update["Stagger"] = Seconds(30).nanoseconds();
  update["Canary"] = int64_t{rolling.canaries()};
  update["AutoRevert"] = rolling.auto_revert();
  update["AutoPromote"] = rolling.auto_promote();
  return update;
}

json::object JsonOfDeviceRequest(const DeviceRequest& request) {
  return Members()
      .Add("Name", request.name())
      .Add("Count", int64_t{request.count()})
      .Add("Constraints", JsonOfEach(request.constraints(), JsonOfConstraint))
      .Add("Affinities", JsonOfEach(request.affinities(), JsonOfAffinity))
      .Done();
}

json::object JsonOfResources(const Group& group, const Task& task) {
  const int64_t max_mb = task.memory_max_mb();
  return Members()
      .Add("CPU", int64_t{task.cpu_mhz()})
      .Add("MemoryMB", int64_t{task.memory_mb()})
      .Add("Cores", int64_t{task.cores()})
      .Add("MemoryMaxMB", max_mb == INT32_MAX ? -1 : max_mb)
      .Add("DiskMB", 0)
      .Add("IOPS", 0)
      .Add("SecretsMB", int64_t{task.secrets_mb()})
      .Add("Networks", file::JsonOfNetworks(group, task))
      .Add("Devices", JsonOfEach(task.devices(), JsonOfDeviceRequest))
      .Nulls({"NUMA"})
      .Done();
}

json::value JsonOfPayloadFile(const Task& task) {
  if (task.payload_file().empty()) return nullptr;
  return Members().Add("File", task.payload_file()).Done();
}

json::object JsonOfTask(const Group& group, const Task& task) {
  Members members;
  members.Add("Name", task.name())
      .Add("Driver", task.driver())
      .Add("User", task.user())
      .Add("Config", file::JsonOfConfig(task))
      .Add("Env", JsonOfPairs(task.env()))
      .Add("Meta", JsonOfPairs(task.meta()))
      .Add("Constraints", JsonOfEach(task.constraints(), JsonOfConstraint))
      .Add("Affinities", JsonOfEach(task.affinities(), JsonOfAffinity))
      .Add("Services", file::JsonOfServices(group, &task))
      .Add("Templates", JsonOfEach(task.templates(), file::JsonOfTemplate))
      .Add("DispatchPayload", JsonOfPayloadFile(task))
      .Add("Resources", JsonOfResources(group, task))
      .Add("RestartPolicy",
           JsonOfRestart(task.restart(), task.renders_on_restart()))
      .Add("LogConfig", Members()
                            .Add("MaxFiles", int64_t{task.log_files()})
                            .Add("MaxFileSizeMB", int64_t{task.log_file_mb()})
                            .Add("Disabled", task.logs_disabled())
                            .Done())
      .Add("KillSignal", task.kill_signal())
      .Add("KillTimeout", task.kill_timeout_ns())
      .Add("ShutdownDelay", task.shutdown_delay_ns())
      .Add("Leader", task.leader())
      .Add("Kind", "");
  file::WriteSetup(task, members);
  return members.Done();
}

json::value JsonOfDisconnect(const Group& group) {
  if (group.stop_on_client_after_ns() == 0) return nullptr;
  return Members()
      .Add("StopOnClientAfter", group.stop_on_client_after_ns())
      .Add("LostAfter", 0)
      .Add("Replace", true)
      .Add("Reconcile", "best_score")
      .Done();
}

json::object JsonOfGroup(JobType type, const Group& group) {
  json::array tasks;
  for (const Task& task : group.tasks())
    tasks.push_back(JsonOfTask(group, task));
  Members members;
  members.Add("Name", group.name())
      .Add("Count", int64_t{group.count()})
      .Add("Tasks", std::move(tasks))
      .Add("Constraints", JsonOfEach(group.constraints(), JsonOfConstraint))
      .Add("Affinities", JsonOfEach(group.affinities(), JsonOfAffinity))
      .Add("Spreads", JsonOfEach(group.spreads(), JsonOfSpread))
      .Add("Services", file::JsonOfServices(group, nullptr))
      .Add("Meta", JsonOfPairs(group.meta()))
      .Add("Networks", file::JsonOfNetworks(group))
      .Add("EphemeralDisk", Members()
                                .Add("SizeMB", int64_t{group.disk_mb()})
                                .Add("Sticky", group.sticky_disk())
                                .Add("Migrate", group.migrate_disk())
                                .Done())
      .Add("RestartPolicy", JsonOfRestart(group.restart(), /*renders=*/false))
      .Add("Disconnect", JsonOfDisconnect(group))
      .Add("ShutdownDelay", group.shutdown_delay_ns())
      .Add("PreventRescheduleOnLost", false)
      .Nulls({"Update", "Migrate", "ReschedulePolicy", "Consul"})
      .Add("Scaling", file::JsonOfScaling(group))
      .Add("Volumes", file::JsonOfVolumes(group));
  file::WriteIngress(group, members);
  file::WriteDependencies(group, members);
  json::object object = members.Done();
  if (group.has_update()) object["Update"] = JsonOfUpdate(group.update());
  if (group.has_migrate()) object["Migrate"] = JsonOfMigrate(group);
  if (!IsOnEveryHost(type)) {
    object["ReschedulePolicy"] = JsonOfReschedule(group.reschedule());
  }
  return object;
}

json::object JsonOfRegion(const Multiregion::Region& region) {
  return Members()
      .Add("Name", region.name())
      .Add("Count", int64_t{region.count()})
      .Add("Datacenters", JsonOfTexts(region.datacenters()))
      .Add("NodePool", region.node_pool())
      .Add("Meta", JsonOfPairs(region.meta()))
      .Done();
}

json::value JsonOfMultiregion(const Job& job) {
  if (!job.has_multiregion()) return nullptr;
  const Multiregion& block = job.multiregion();
  const char* on_failure = "";
  if (block.on_failure() == Multiregion::ON_FAILURE_FAIL_ALL)
    on_failure = "fail_all";
  if (block.on_failure() == Multiregion::ON_FAILURE_FAIL_LOCAL)
    on_failure = "fail_local";
  return Members()
      .Add("Strategy", Members()
                           .Add("MaxParallel", int64_t{block.max_parallel()})
                           .Add("OnFailure", on_failure)
                           .Done())
      .Add("Regions", JsonOfEach(block.regions(), JsonOfRegion))
      .Done();
}

}  // namespace

boost::json::object JobToJson(const Job& job) {
  json::array groups;
  for (const Group& group : job.groups())
    groups.push_back(JsonOfGroup(job.type(), group));
  // The job-level Update is only for display, because each group has its own.
  const Rolling update =
      job.groups().empty() ? Rolling() : job.groups(0).update();
  return Members()
      .Add("ID", std::string(JobIdOf(job.id())))
      .Add("Name", job.name())
      .Add("Namespace", std::string(NamespaceOf(job.id())))
      .Add("Region", TextOr(job.region(), "global"))
      .Add("NodePool", TextOr(job.node_pool(), "default"))
      .Add("Type", TypeName(job.type()))
      .Add("Priority", int64_t{job.priority()})
      .Add("AllAtOnce", false)
      .Add("Datacenters", JsonOfTexts(job.datacenters()))
      .Add("Constraints", JsonOfEach(job.constraints(), JsonOfConstraint))
      .Add("Affinities", JsonOfEach(job.affinities(), JsonOfAffinity))
      .Add("Spreads", JsonOfEach(job.spreads(), JsonOfSpread))
      .Add("Meta", JsonOfPairs(job.meta()))
      .Add("TaskGroups", std::move(groups))
      .Add("Update", JsonOfUpdate(update))
      .Add("Periodic", JsonOfPeriodic(job))
      .Add("ParameterizedJob", JsonOfParameterized(job))
      .Add("ParentID", std::string(JobIdOf(job.parent_id())))
      .Add("Payload", job.payload().empty()
                          ? json::value()
                          : json::value(absl::Base64Escape(job.payload())))
      .Add("Dispatched", job.dispatched())
      .Add("DispatchIdempotencyToken", job.idempotency_token())
      .Add("ConsulNamespace", "")
      .Add("VaultNamespace", "")
      .Add("NomadTokenID", "")
      .Add("Multiregion", JsonOfMultiregion(job))
      .Done();
}

}  // namespace jaco::jobs
