#include "jaco/jobs/validate.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/constraint.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/limits.h"

namespace jaco::jobs {
namespace {

constexpr size_t kProblemsMax = 20;
constexpr uint32_t kPriorityMax = 100;
constexpr uint32_t kPortMax = 65'535;
constexpr uint32_t kMemoryMinMb = 10;
constexpr uint32_t kDiskMinMb = 10;
constexpr uint32_t kLogFilesMax = 1'000;
constexpr uint32_t kRescheduleAttemptsMax = 100;
constexpr size_t kDatacentersMax = 64;
constexpr int kConstraintsMax = 64;

// Collects problems, each with the place where it is.
class Inspection {
 public:
  std::vector<std::string> Of(const Job& job) && {
    CheckJob(job);
    return std::move(problems_);
  }

 private:
  template <typename... Words>
  void Want(bool fine, const Words&... words) {
    if (fine || problems_.size() == kProblemsMax) return;
    problems_.push_back(absl::StrCat(place_, words...));
  }

  void CheckName(absl::string_view what, absl::string_view name) {
    Want(name.size() <= kNameBytesMax, what, " is longer than ", kNameBytesMax,
         " bytes");
    Want(!HasControl(name), what, " contains a control character");
  }

  void CheckTime(absl::string_view what, int64_t ns,
                 Duration max = kDurationMax) {
    Want(ns >= 0, what, " is negative");
    Want(ns <= max.nanoseconds(), what, " is longer than ",
         max.milliseconds() / 1000, "s");
  }

  void CheckText(absl::string_view what, absl::string_view text) {
    Want(!absl::StrContains(text, '\0'), what, " contains a null character");
  }

  void CheckPairs(absl::string_view what, const Pairs& pairs) {
    for (int i = 0; i < pairs.size(); ++i) {
      const std::string& key = pairs[i].key();
      Want(!key.empty() && !absl::StrContains(key, '=') && !HasControl(key),
           what, " has a key that is empty, or has `=` or a control character");
      Want(i == 0 || pairs[i - 1].key() < key, what, " is not sorted by key");
      CheckText(what, pairs[i].value());
    }
  }

  template <typename Owner>
  void CheckConstraints(const Owner& owner) {
    Want(owner.constraints_size() <= kConstraintsMax, "More than ",
         kConstraintsMax, " constraints");
    for (const Constraint& constraint : owner.constraints()) {
      const std::string& operand = constraint.operand();
      Want(IsKnownOperand(operand), "Unknown constraint type \"", operand,
           "\"");
      Want(operand == kDistinctHosts || !constraint.left().empty(),
           "Constraint \"", operand, "\" has no attribute");
      Want(!absl::EndsWith(operand, "_set") || constraint.right().empty(),
           "Operator \"", operand, "\" does not support a value");
    }
  }

  void CheckJob(const Job& job) {
    Want(job.ByteSizeLong() <= kJobBytesMax, "Job is larger than ",
         kJobBytesMax, " bytes");
    if (!problems_.empty()) return;
    Want(!job.id().empty(), "Missing job ID");
    Want(!absl::StrContains(job.id(), ' '), "Job ID contains a space");
    CheckName("Job ID", job.id());
    Want(!job.name().empty() || job.id().empty(), "Missing job name");
    CheckName("Job name", job.name());
    Want(job.priority() >= 1 && job.priority() <= kPriorityMax,
         "Job priority must be between [1, 100]");
    CheckDatacenters(job);
    CheckConstraints(job);
    CheckPairs("Job meta", job.meta());
    Want(!job.groups().empty(), "Missing job task groups");
    Want(job.groups_size() <= kGroupsMax, "More than ", kGroupsMax, " groups");
    std::set<absl::string_view> names;
    uint64_t count = 0;
    for (const Group& group : job.groups()) {
      Want(names.insert(group.name()).second, "Job task group redefines '",
           group.name(), "'");
      count += group.count();
      place_ =
          absl::StrCat("Task group ", group.name(), " validation failed: ");
      CheckGroup(group);
      place_.clear();
    }
    Want(count <= kCountMax, "Total count ", count, " is greater than ",
         kCountMax);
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

  void CheckGroup(const Group& group) {
    Want(!group.name().empty(), "Missing task group name");
    CheckName("Task group name", group.name());
    CheckConstraints(group);
    CheckPairs("Group meta", group.meta());
    CheckPorts(group);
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
    CheckTasks(group);
  }

  void CheckPorts(const Group& group) {
    Want(group.ports_size() <= kPortsMax, "More than ", kPortsMax, " ports");
    std::set<absl::string_view> labels;
    std::set<uint32_t> numbers;
    for (const Port& port : group.ports()) {
      Want(!port.label().empty(), "Missing port label");
      CheckName("Port label", port.label());
      Want(labels.insert(port.label()).second, "Port label ", port.label(),
           " already in use by taskgroup network");
      Want(port.number() <= kPortMax, "Port ", port.label(), " (",
           port.number(), ") cannot be greater than 65535");
      Want(port.number() == 0 || numbers.insert(port.number()).second,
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

  void CheckTasks(const Group& group) {
    Want(!group.tasks().empty(), "Missing tasks for task group");
    Want(group.tasks_size() <= kTasksMax, "More than ", kTasksMax, " tasks");
    const std::string place = place_;
    std::set<absl::string_view> names;
    int leaders = 0;
    for (const Task& task : group.tasks()) {
      Want(names.insert(task.name()).second, "Task redefines '", task.name(),
           "'");
      leaders += task.leader() ? 1 : 0;
      absl::StrAppend(&place_, "Task ", task.name(), " validation failed: ");
      CheckTask(task);
      CheckLogs(task, group.disk_mb());
      place_ = place;
    }
    Want(leaders <= 1, "Only one task may be marked as leader");
  }

  void CheckTask(const Task& task) {
    const std::string& name = task.name();
    Want(!name.empty(), "Missing task name");
    CheckName("Task name", name);
    Want(name != "alloc" && name != "." && name != "..",
         "Task cannot be named \"", name, "\"");
    Want(name.find_first_of("/\\") == name.npos,
         "Task name cannot include slashes");
    Want(!task.driver().empty(), "Missing task driver");
    Want(task.driver().empty() || task.driver() == "raw_exec", "Driver \"",
         task.driver(), "\" is not supported yet; there is raw_exec");
    Want(!task.command().empty(), "Missing command in config");
    CheckText("command", task.command());
    for (const std::string& arg : task.args()) CheckText("args", arg);
    CheckText("work_dir", task.work_dir());
    CheckName("user", task.user());
    CheckPairs("env", task.env());
    CheckPairs("Task meta", task.meta());
    CheckConstraints(task);
    Want(task.cpu_mhz() >= 1, "minimum CPU value is 1; got 0");
    Want(task.memory_mb() >= kMemoryMinMb, "minimum MemoryMB value is 10; got ",
         task.memory_mb());
    Want(task.kill_signal().empty() || IsSignal(task.kill_signal()),
         "kill_signal \"", task.kill_signal(), "\" is none of ", kSignals);
    CheckTime("kill_timeout", task.kill_timeout_ns(), kKillTimeoutMax);
    CheckTime("shutdown_delay", task.shutdown_delay_ns());
    CheckRestart(task.restart());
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

  void CheckRestart(const RestartPolicy& policy) {
    CheckTime("Restart interval", policy.interval_ns());
    CheckTime("Restart delay", policy.delay_ns());
    Want(!policy.waits() || policy.attempts() > 0,
         "Restart policy \"delay\" with 0 attempts is ambiguous");
    Want(policy.attempts() == 0 ||
             policy.interval_ns() >= Seconds(1).nanoseconds(),
         "Restart interval can not be less than 1s");
    Want(policy.attempts() == 0 ||
             policy.delay_ns() <= policy.interval_ns() / policy.attempts(),
         "Restart interval is shorter than ", policy.attempts(),
         " attempts with their delay");
  }

  std::string place_;
  std::vector<std::string> problems_;
};

}  // namespace

std::vector<std::string> ProblemsOf(const Job& job) {
  return Inspection().Of(job);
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
