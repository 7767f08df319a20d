#include "jaco/jobs/model/validate.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/multiregion.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/validation_context.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs {
namespace {

constexpr uint32_t kPriorityMax = 100;
constexpr uint32_t kPortMax = 65'535;
constexpr uint32_t kMemoryMinMb = 10;
constexpr uint32_t kDiskMinMb = 10;
constexpr uint32_t kLogFilesMax = 1'000;
constexpr uint32_t kRescheduleAttemptsMax = 100;
constexpr size_t kDatacentersMax = 64;

class JobValidator : ValidationContext {
 public:
  std::vector<std::string> Of(const Job& job) && {
    CheckJob(job);
    return std::move(problems);
  }

 private:
  void CheckJob(const Job& job) {
    Want(job.ByteSizeLong() <= kJobBytesMax, "Job is larger than ",
         kJobBytesMax, " bytes");
    if (problems.empty() && job.has_multiregion())
      CheckRegions(job.multiregion());
    if (!problems.empty()) return;
    // Only the copies need to be valid, because the job may lack their counts.
    if (job.has_multiregion() && !job.is_in_region()) return CheckCopies(job);
    CheckNames(job);
    Want(job.priority() >= 1 && job.priority() <= kPriorityMax,
         "Job priority must be between [1, 100]");
    CheckDatacenters(job);
    CheckPlacement(job, *this);
    CheckKind(job, *this);
    CheckPairs("Job meta", job.meta());
    Want(!job.groups().empty(), "Missing job task groups");
    Want(job.groups_size() <= kGroupsMax, "More than ", kGroupsMax, " groups");
    std::set<absl::string_view> names;
    uint64_t count = 0;
    for (const Group& group : job.groups()) {
      Want(names.insert(group.name()).second, "Job task group redefines '",
           group.name(), "'");
      count += group.count();
      place = absl::StrCat("Task group ", group.name(), " validation failed: ");
      CheckGroup(job, group);
      place.clear();
    }
    if (problems.empty()) CheckFeedback(job, *this);
    if (problems.empty()) CheckDependencies(job, *this);
    if (problems.empty()) CheckIngress(job, *this);
    Want(count <= kCountMax, "Total count ", count, " is greater than ",
         kCountMax);
  }

  void CheckRegions(const Multiregion& multiregion) {
    Want(!multiregion.regions().empty(),
         "The multiregion block needs at least one region");
    CheckCount("regions", multiregion.regions_size(), kJobRegionsMax);
    std::set<absl::string_view> names;
    for (const Multiregion::Region& region : multiregion.regions()) {
      Want(!region.name().empty(), "A multiregion region needs a name");
      CheckName("Multiregion region", region.name());
      Want(names.insert(region.name()).second, "Multiregion region \"",
           region.name(), "\" is listed twice");
    }
  }

  void CheckCopies(const Job& job) {
    for (const Multiregion::Region& region : job.multiregion().regions()) {
      for (const std::string& problem :
           JobValidator().Of(CopyForRegion(job, region)))
        problems.push_back(
            absl::StrCat("Region ", region.name(), ": ", problem));
      if (!problems.empty()) return;
    }
  }

  void CheckNames(const Job& job) {
    const absl::string_view id = JobIdOf(job.id());
    const absl::string_view name_space = NamespaceOf(job.id());
    Want(!id.empty(), "Missing job ID");
    Want(!absl::StrContains(id, ' '), "Job ID contains a space");
    CheckName("Job ID", id);
    Want(!job.name().empty() || id.empty(), "Missing job name");
    CheckName("Job name", job.name());
    Want(IsPlainName(name_space, "-") && JobKey(name_space, id) == job.id(),
         "The namespace must consist of letters, digits and dashes");
    Want(job.node_pool().empty() || IsPlainName(job.node_pool(), "-_"),
         "The node pool must consist of letters, digits, dashes and "
         "underscores");
    CheckName("Job region", job.region());
  }

  void CheckDatacenters(const Job& job) {
    Want(!job.datacenters().empty(), "Missing job datacenters");
    Want(static_cast<size_t>(job.datacenters_size()) <= kDatacentersMax,
         "More than ", kDatacentersMax, " datacenters");
    for (const std::string& name : job.datacenters()) {
      Want(!name.empty(), "Job datacenter must be non-empty string");
      CheckName("Job datacenter", name);
    }
  }

  void CheckGroup(const Job& job, const Group& group) {
    Want(!group.name().empty(), "Missing task group name");
    CheckName("Task group name", group.name());
    CheckPlacement(job, group, *this);
    CheckKind(job, group, *this);
    CheckServices(group, *this);
    CheckPairs("Group meta", group.meta());
    CheckPorts(group);
    CheckSetup(job, group, *this);
    CheckMesh(group, *this);
    CheckReschedule(group.reschedule());
    Want(group.disk_mb() >= kDiskMinMb, "minimum DiskMB value is 10; got ",
         group.disk_mb());
    CheckTime("min_healthy_time", group.update().min_healthy_time_ns());
    CheckTime("min_healthy_time", group.migrate().min_healthy_time_ns());
    CheckTime("shutdown_delay", group.shutdown_delay_ns());
    const int64_t after = group.stop_on_client_after_ns();
    CheckTime("stop_on_client_after", after);
    Want(after <= 0 || after >= Seconds(1).nanoseconds(),
         "stop_on_client_after is shorter than 1s");
    CheckTasks(job, group);
  }

  void CheckPorts(const Group& group) {
    Want(group.ports_size() <= kPortsMax, "More than ", kPortsMax, " ports");
    std::set<absl::string_view> labels;
    std::set<std::pair<absl::string_view, uint32_t>> numbers;
    for (const Port& port : group.ports()) {
      Want(!port.label().empty(), "Missing port label");
      CheckName("Port label", port.label());
      Want(labels.insert(port.label()).second, "Port label ", port.label(),
           " already in use by taskgroup network");
      Want(port.number() <= kPortMax, "Port ", port.label(), " (",
           port.number(), ") cannot be greater than 65535");
      Want(port.to() <= kPortMax, "Port ", port.label(),
           " cannot be mapped to a port greater than 65535");
      CheckName("host_network", port.host_network());
      Want(port.number() == 0 ||
               numbers.emplace(port.host_network(), port.number()).second,
           "Static port ", port.number(),
           " already reserved by taskgroup network");
    }
  }

  void CheckReschedule(const ReschedulePolicy& policy) {
    CheckTime("Reschedule interval", policy.interval_ns());
    CheckTime("Reschedule delay", policy.delay_ns());
    CheckTime("Reschedule max_delay", policy.max_delay_ns());
    if (!policy.unlimited() && policy.attempts() == 0) return;
    Want(!policy.unlimited() || policy.attempts() == 0,
         "Reschedule policy is ambiguous: it has attempts and is unlimited; "
         "set unlimited = false");
    Want(policy.attempts() <= kRescheduleAttemptsMax, "More than ",
         kRescheduleAttemptsMax, " reschedule attempts: make them unlimited");
    Want(policy.delay_ns() >= Seconds(1).nanoseconds(),
         "Reschedule delay cannot be less than 1s");
    Want(policy.unlimited() || policy.interval_ns() > 0,
         "Reschedule policy has attempts and no interval");
    Want(policy.delay_function() == DELAY_FUNCTION_CONSTANT ||
             policy.max_delay_ns() >= policy.delay_ns(),
         "Reschedule max_delay cannot be less than delay");
  }

  void CheckTasks(const Job& job, const Group& group) {
    Want(!group.tasks().empty(), "Missing tasks for task group");
    Want(group.tasks_size() <= kTasksMax, "More than ", kTasksMax, " tasks");
    const std::string outer = place;
    std::set<absl::string_view> names;
    int leaders = 0;
    bool has_main_task = group.tasks().empty();
    for (const Task& task : group.tasks()) {
      Want(names.insert(task.name()).second, "Task redefines '", task.name(),
           "'");
      leaders += task.leader() ? 1 : 0;
      has_main_task |= task.lifecycle().hook() == Lifecycle::HOOK_NONE;
      absl::StrAppend(&place, "Task ", task.name(), " validation failed: ");
      CheckTask(task);
      CheckRestart(task.restart(), group.restart());
      CheckContainer(group, task, *this);
      CheckSetup(group, task, *this);
      CheckPlacement(job, task, *this);
      CheckLogs(task, group.disk_mb());
      place = outer;
    }
    Want(leaders <= 1, "Only one task may be marked as leader");
    Want(has_main_task, "A group needs a main task, without a lifecycle block");
  }

  void CheckTask(const Task& task) {
    const std::string& name = task.name();
    Want(!name.empty(), "Missing task name");
    CheckName("Task name", name);
    Want(name != "alloc" && name != "." && name != "..",
         "Task cannot be named \"", name, "\"");
    Want(name.find_first_of("/\\") == name.npos,
         "Task name cannot include slashes");
    CheckDriver(task);
    CheckCommand(task);
    CheckText("work_dir", task.work_dir());
    CheckName("user", task.user());
    CheckPairs("env", task.env());
    CheckPairs("Task meta", task.meta());
    CheckFiles(task, *this);
    CheckResources(task);
    Want(task.kill_signal().empty() || IsSignal(task.kill_signal()),
         "kill_signal \"", task.kill_signal(), "\" is not one of ", kSignals);
    CheckTime("kill_timeout", task.kill_timeout_ns(), kKillTimeoutMax);
    CheckTime("shutdown_delay", task.shutdown_delay_ns());
  }

  void CheckResources(const Task& task) {
    Want(task.cpu_mhz() >= 1 || task.cores() >= 1,
         "minimum CPU value is 1; got 0");
    Want(task.cpu_mhz() == 0 || task.cores() == 0,
         "Task can only ask for 'cpu' or 'cores' resource, not both");
    Want(task.cores() <= kTaskCoresMax, "More than ", kTaskCoresMax, " cores");
    Want(task.memory_mb() >= kMemoryMinMb, "minimum MemoryMB value is 10; got ",
         task.memory_mb());
    Want(task.memory_max_mb() == 0 || task.memory_max_mb() >= task.memory_mb(),
         "memory_max cannot be less than memory");
    Want(task.secrets_mb() <= task.memory_mb(),
         "secrets cannot be larger than memory");
  }

  void CheckDriver(const Task& task) {
    const std::string& driver = task.driver();
    Want(!driver.empty(), "Missing task driver");
    Want(driver.empty() || IsInList(driver, "docker, podman, exec, raw_exec"),
         "Driver \"", driver,
         "\" is not supported; use docker, podman, exec or raw_exec");
    Want(task.image().empty() || driver != "raw_exec",
         "An image needs the driver exec, docker or podman");
    Want(!HasControl(task.image()), "image contains a control character");
    if (IsContainer(task)) {
      return Want(!task.image().empty(), "Missing image in config");
    }
    Want(!task.command().empty() || !task.image().empty(),
         "Missing command in config");
  }

  void CheckLogs(const Task& task, uint32_t disk_mb) {
    if (task.logs_disabled()) return;
    Want(task.log_files() >= 1 && task.log_files() <= kLogFilesMax,
         "logs max_files must be between [1, ", kLogFilesMax, "]");
    Want(task.log_file_mb() >= 1, "minimum log file size is 1MB");
    const uint64_t logs_mb = uint64_t{task.log_files()} * task.log_file_mb();
    Want(logs_mb < disk_mb, "log storage (", logs_mb,
         " MB) must be less than requested disk capacity (", disk_mb, " MB)");
  }

  void CheckRestart(const RestartPolicy& policy,
                    const RestartPolicy& of_group) {
    CheckTime("Restart interval", policy.interval_ns());
    CheckTime("Restart delay", policy.delay_ns());
    // Like Nomad, tolerate a conflict in a task's own policy.
    const std::string conflict = RestartConflictOf(policy);
    Want(conflict.empty() ||
             policy.SerializeAsString() != of_group.SerializeAsString(),
         conflict);
    Want((policy.attempts() == 0 && !policy.waits()) ||
             policy.interval_ns() >= Seconds(1).nanoseconds(),
         "Restart interval can not be less than 1s");
  }
};

}  // namespace

std::string RestartConflictOf(const RestartPolicy& policy) {
  if (policy.attempts() == 0) {
    return policy.waits()
               ? "Restart policy \"delay\" with 0 attempts is ambiguous"
               : "";
  }
  if (policy.delay_ns() <= policy.interval_ns() / policy.attempts()) return "";
  return absl::StrCat("Restart interval is shorter than ", policy.attempts(),
                      " attempts with their delay");
}

std::vector<std::string> ValidationErrorsOf(const Job& job) {
  return JobValidator().Of(job);
}

Capabilities RequiredCapabilities(const Job& job) {
  Capabilities powers;
  for (const Group& group : job.groups()) {
    for (const Task& task : group.tasks()) {
      // A container's users are those of its image, not of the node.
      if (!task.user().empty() && !IsContainer(task)) {
        powers.set_names_users(true);
      }
      if (HostAccessOf(task).any()) powers.set_host_access(true);
      if (task.driver() == "raw_exec") powers.set_raw_exec(true);
    }
    const InputAccess access = AccessOf(group);
    if (access.ReadsKeys()) powers.set_reads_keys(true);
    if (access.reads_nodes) powers.set_reads_nodes(true);
  }
  return powers;
}

std::string DescribeProblems(const std::vector<std::string>& problems) {
  std::string text =
      absl::StrCat(problems.size(), problems.size() == 1 ? " error" : " errors",
                   " occurred:\n");
  for (const std::string& problem : problems) {
    absl::StrAppend(&text, "\t* ", problem, "\n");
  }
  return text + "\n";
}

}  // namespace jaco::jobs
