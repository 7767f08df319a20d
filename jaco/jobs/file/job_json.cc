#include <boost/json/value.hpp>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/file/job_file.h"

namespace jaco::jobs {
namespace {

namespace json = boost::json;

// Lists of pairs in braces are slow to compile and to run; this is neither.
class Members {
 public:
  template <typename T>
  Members& Add(const char* name, T&& value) {
    object_.emplace(name, std::forward<T>(value));
    return *this;
  }
  Members& Nulls(std::initializer_list<const char*> names) {
    for (const char* name : names) object_.emplace(name, nullptr);
    return *this;
  }
  json::object Done() { return std::move(object_); }

 private:
  json::object object_;
};

// Nomad writes null for an empty map or list.
json::value JsonOfPairs(const Pairs& pairs) {
  if (pairs.empty()) return nullptr;
  json::object map;
  for (const Pair& pair : pairs) map.emplace(pair.key(), pair.value());
  return map;
}

template <typename Owner>
json::value JsonOfConstraints(const Owner& owner) {
  if (owner.constraints().empty()) return nullptr;
  json::array list;
  for (const Constraint& constraint : owner.constraints()) {
    list.push_back(Members()
                       .Add("LTarget", constraint.left())
                       .Add("RTarget", constraint.right())
                       .Add("Operand", constraint.operand())
                       .Done());
  }
  return list;
}

json::array JsonOfTexts(
    const google::protobuf::RepeatedPtrField<std::string>& texts) {
  json::array list;
  for (const std::string& text : texts) list.emplace_back(text);
  return list;
}

json::object JsonOfRestart(const RestartPolicy& policy) {
  return Members()
      .Add("Attempts", int64_t{policy.attempts()})
      .Add("Interval", policy.interval_ns())
      .Add("Delay", policy.delay_ns())
      .Add("Mode", policy.waits() ? "delay" : "fail")
      .Add("RenderTemplates", false)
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

json::object JsonOfMigrate(const Rolling& rolling) {
  return Members()
      .Add("MaxParallel", int64_t{rolling.max_parallel()})
      .Add("HealthCheck", "checks")
      .Add("MinHealthyTime", rolling.min_healthy_time_ns())
      .Add("HealthyDeadline", Seconds(300).nanoseconds())
      .Done();
}

json::object JsonOfUpdate(const Rolling& rolling) {
  json::object update = JsonOfMigrate(rolling);
  update["ProgressDeadline"] = Seconds(600).nanoseconds();
  update["Stagger"] = Seconds(30).nanoseconds();
  update["Canary"] = 0;
  update["AutoRevert"] = false;
  update["AutoPromote"] = false;
  return update;
}

json::value JsonOfNetworks(const Group& group) {
  if (group.ports().empty()) return nullptr;
  json::array reserved;
  json::array dynamic;
  for (const Port& port : group.ports()) {
    (port.number() == 0 ? dynamic : reserved)
        .push_back(Members()
                       .Add("Label", port.label())
                       .Add("Value", int64_t{port.number()})
                       .Add("To", 0)
                       .Add("HostNetwork", "default")
                       .Add("IgnoreCollision", false)
                       .Done());
  }
  Members network;
  network.Add("Mode", "host").Add("MBits", 0).Nulls({"DNS", "CNI"});
  for (const char* name : {"Device", "CIDR", "IP", "Hostname"}) {
    network.Add(name, "");
  }
  network.Add("ReservedPorts", std::move(reserved));
  network.Add("DynamicPorts", std::move(dynamic));
  json::array networks;
  networks.push_back(network.Done());
  return networks;
}

json::object JsonOfConfig(const Task& task) {
  Members config;
  config.Add("command", task.command());
  if (!task.args().empty()) config.Add("args", JsonOfTexts(task.args()));
  if (!task.work_dir().empty()) config.Add("work_dir", task.work_dir());
  return config.Done();
}

json::object JsonOfResources(const Task& task) {
  Members resources;
  resources.Add("CPU", int64_t{task.cpu_mhz()});
  resources.Add("MemoryMB", int64_t{task.memory_mb()});
  for (const char* name :
       {"Cores", "MemoryMaxMB", "DiskMB", "IOPS", "SecretsMB"}) {
    resources.Add(name, 0);
  }
  return resources.Nulls({"Networks", "Devices", "NUMA"}).Done();
}

json::object JsonOfTask(const Task& task) {
  return Members()
      .Add("Name", task.name())
      .Add("Driver", task.driver())
      .Add("User", task.user())
      .Add("Config", JsonOfConfig(task))
      .Add("Env", JsonOfPairs(task.env()))
      .Add("Meta", JsonOfPairs(task.meta()))
      .Add("Constraints", JsonOfConstraints(task))
      .Add("Resources", JsonOfResources(task))
      .Add("RestartPolicy", JsonOfRestart(task.restart()))
      .Add("LogConfig", Members()
                            .Add("MaxFiles", int64_t{task.log_files()})
                            .Add("MaxFileSizeMB", int64_t{task.log_file_mb()})
                            .Add("Disabled", task.logs_disabled())
                            .Done())
      .Add("KillSignal", task.kill_signal())
      .Add("KillTimeout", task.kill_timeout_ns())
      .Add("ShutdownDelay", task.shutdown_delay_ns())
      .Add("Leader", task.leader())
      .Add("Kind", "")
      .Nulls({"Affinities", "Artifacts", "Consul", "DispatchPayload",
              "Lifecycle", "Services", "Templates", "Vault", "VolumeMounts"})
      .Done();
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

json::object JsonOfGroup(const Group& group) {
  json::array tasks;
  for (const Task& task : group.tasks()) tasks.push_back(JsonOfTask(task));
  Members members;
  members.Add("Name", group.name())
      .Add("Count", int64_t{group.count()})
      .Add("Tasks", std::move(tasks))
      .Add("Constraints", JsonOfConstraints(group))
      .Add("Meta", JsonOfPairs(group.meta()))
      .Add("Networks", JsonOfNetworks(group))
      .Add("EphemeralDisk", Members()
                                .Add("SizeMB", int64_t{group.disk_mb()})
                                .Add("Sticky", false)
                                .Add("Migrate", false)
                                .Done())
      .Add("RestartPolicy", JsonOfRestart(group.restart()))
      .Add("ReschedulePolicy", JsonOfReschedule(group.reschedule()))
      .Add("Disconnect", JsonOfDisconnect(group))
      .Add("ShutdownDelay", group.shutdown_delay_ns())
      .Add("PreventRescheduleOnLost", false)
      .Nulls({"Update", "Migrate", "Affinities", "Consul", "Scaling",
              "Services", "Spreads", "Volumes"});
  json::object object = members.Done();
  if (group.has_update()) object["Update"] = JsonOfUpdate(group.update());
  if (group.has_migrate()) object["Migrate"] = JsonOfMigrate(group.migrate());
  return object;
}

}  // namespace

boost::json::object JobToJson(const Job& job) {
  json::array groups;
  for (const Group& group : job.groups()) groups.push_back(JsonOfGroup(group));
  // Each group has all of its own, so the job's Update is only for display.
  const Rolling update =
      job.groups().empty() ? Rolling() : job.groups(0).update();
  return Members()
      .Add("ID", job.id())
      .Add("Name", job.name())
      .Add("Namespace", "default")
      .Add("Region", "global")
      .Add("NodePool", "default")
      .Add("Type", TypeName(job.type()))
      .Add("Priority", int64_t{job.priority()})
      .Add("AllAtOnce", false)
      .Add("Datacenters", JsonOfTexts(job.datacenters()))
      .Add("Constraints", JsonOfConstraints(job))
      .Add("Meta", JsonOfPairs(job.meta()))
      .Add("TaskGroups", std::move(groups))
      .Add("Update", JsonOfUpdate(update))
      .Add("ParentID", "")
      .Add("Dispatched", false)
      .Add("DispatchIdempotencyToken", "")
      .Add("ConsulNamespace", "")
      .Add("VaultNamespace", "")
      .Add("NomadTokenID", "")
      .Nulls({"Affinities", "Multiregion", "ParameterizedJob", "Payload",
              "Periodic", "Spreads"})
      .Done();
}

}  // namespace jaco::jobs
