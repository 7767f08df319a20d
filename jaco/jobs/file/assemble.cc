#include "jaco/jobs/file/assemble.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "jaco/base/time.h"
#include "jaco/jobs/constraint.h"
#include "jaco/jobs/facts.h"

namespace jaco::jobs::file {
namespace {

constexpr int64_t kSecond = Seconds(1).nanoseconds();
constexpr int64_t kHour = 3600 * kSecond;
constexpr int64_t kUsualMinHealthyTime = 10 * kSecond;

// Blocks of one kind, the innermost first: a key comes from the first that has
// it.
class Layers {
 public:
  Layers(std::initializer_list<const Setting*> blocks) : blocks_(blocks) {}

  const Setting* Find(absl::string_view key) const {
    for (const Setting* block : blocks_) {
      if (const Setting* found = block->Find(key)) return found;
    }
    return nullptr;
  }
  int64_t Number(absl::string_view key, int64_t otherwise) const {
    const Setting* found = Find(key);
    return found == nullptr ? otherwise : found->number;
  }
  uint32_t Count(absl::string_view key, uint32_t otherwise) const {
    return static_cast<uint32_t>(Number(key, otherwise));
  }
  std::string Text(absl::string_view key, const char* otherwise) const {
    const Setting* found = Find(key);
    return found == nullptr ? otherwise : found->text;
  }

 private:
  std::vector<const Setting*> blocks_;
};

void CopyPairs(const Setting& map, Pairs* pairs) {
  for (const auto& [key, value] : map.pairs) {
    Pair& pair = *pairs->Add();
    pair.set_key(key);
    pair.set_value(value);
  }
}

std::string UsualOperand(const std::string& operand) {
  if (operand == "==" || operand == "is") return "=";
  if (operand == "not") return "!=";
  return operand == "set_contains_all" ? "set_contains" : operand;
}

Rolling RollingOf(const Layers& given) {
  Rolling rolling;
  rolling.set_max_parallel(given.Count("max_parallel", 1));
  rolling.set_min_healthy_time_ns(
      given.Number("min_healthy_time", kUsualMinHealthyTime));
  return rolling;
}

class Assembly {
 public:
  Assembly(Source& source, const Setting& job, Form form)
      : source_(source),
        job_(job),
        form_(form),
        batch_(job.Text("type") == "batch"),
        restart_(job.Block("restart")),
        reschedule_(job.Block("reschedule")),
        update_(job.Block("update")),
        migrate_(job.Block("migrate")) {}

  Job Build() {
    Job job;
    job.set_id(job_.Text("id", job_.text));
    job.set_name(job_.Text("name", job_.text.empty() ? job.id() : job_.text));
    job.set_type(batch_ ? JOB_TYPE_BATCH : JOB_TYPE_SERVICE);
    const uint32_t priority = Layers{&job_}.Count("priority", 0);
    job.set_priority(priority == 0 ? 50 : priority);
    for (const std::string& name : job_.Block("datacenters").texts) {
      job.add_datacenters(name);
    }
    if (job.datacenters().empty()) job.add_datacenters("*");
    AddConstraints(job_, job);
    CopyPairs(job_.Block("meta"), job.mutable_meta());
    RefuseRollingInBatch(job_);
    // Nomad's command line puts these groups first, too.
    for (const Setting* task : job_.All("task")) {
      Group& group = *job.add_groups();
      FillGroup({.text = task->Text("Name", task->text)}, group);
      FillTask(*task, {}, *group.add_tasks());
    }
    for (const Setting* group : job_.All("group")) {
      FillGroup(*group, *job.add_groups());
    }
    return job;
  }

 private:
  template <typename Owner>
  void AddConstraints(const Setting& block, Owner& owner) {
    for (const Setting* given : block.All("constraint")) {
      Constraint constraint = ConstraintOf(*given);
      if (constraint.operand() == kDistinctHosts) {
        if (!WantsDistinctHosts(block, *given, constraint.right())) continue;
        constraint.clear_left();
        constraint.set_right("true");
      }
      *owner.add_constraints() = std::move(constraint);
    }
  }

  Constraint ConstraintOf(const Setting& given) {
    std::string operand = given.Text("operator");
    std::string right = given.Text("value");
    for (const Setting& member : given.members) {
      if (!IsKnownOperand(member.key)) continue;
      if (!operand.empty() || !right.empty()) {
        Refuse(source_, member,
               absl::StrCat(member.key, " stands for an operator and a value; ",
                            "the constraint cannot have others"));
      }
      operand = std::string(member.key);
      right = member.key != kDistinctHosts ? member.text
              : member.number != 0         ? "true"
                                           : "false";
    }
    if (!operand.empty() && !IsKnownOperand(operand)) {
      Refuse(source_, given.Block("operator"),
             absl::StrCat("the operator ", Quoted(operand),
                          " is not supported yet; it can be: =, !=, <, <=, >, "
                          ">=, set_contains, set_contains_any, is_set, "
                          "is_not_set, distinct_hosts"));
    }
    Constraint constraint;
    constraint.set_left(given.Text("attribute"));
    constraint.set_right(right);
    constraint.set_operand(operand.empty() ? "=" : UsualOperand(operand));
    return constraint;
  }

  bool WantsDistinctHosts(const Setting& owner, const Setting& given,
                          const std::string& value) {
    if (owner.key == "task") {
      Refuse(source_, given, "distinct_hosts belongs to a job or a group");
    } else if (!value.empty() && value != "true" && value != "false") {
      Refuse(source_, given,
             "distinct_hosts takes true or false, not " + Quoted(value));
    }
    return value != "false";
  }

  // In JSON, clients fill these blocks with zeros or defaults for any job.
  void RefuseRollingInBatch(const Setting& owner) {
    for (const char* key : {"update", "migrate"}) {
      const Setting* block = batch_ ? owner.Find(key) : nullptr;
      if (block == nullptr) continue;
      const Rolling rolling = RollingOf({block});
      const int64_t time = rolling.min_healthy_time_ns();
      if (form_ == Form::kHcl || rolling.max_parallel() > 1 ||
          (time != 0 && time != kUsualMinHealthyTime)) {
        Refuse(
            source_, *block,
            absl::StrCat("Job type \"batch\" does not allow ", key, " block"));
      }
    }
  }

  void FillGroup(const Setting& given, Group& group) {
    const Layers own{&given};
    const Setting& restart = given.Block("restart");
    group.set_name(given.Text("Name", given.text));
    group.set_count(own.Count("count", 1));
    AddConstraints(given, group);
    CopyPairs(given.Block("meta"), group.mutable_meta());
    AddPorts(given, group);
    group.set_disk_mb(
        Layers{&given.Block("ephemeral_disk")}.Count("size", 300));
    *group.mutable_restart() = RestartOf({&restart, &restart_});
    *group.mutable_reschedule() =
        RescheduleOf({&given.Block("reschedule"), &reschedule_});
    RefuseRollingInBatch(given);
    if (!batch_) {
      *group.mutable_update() = RollingOf({&given.Block("update"), &update_});
      *group.mutable_migrate() =
          RollingOf({&given.Block("migrate"), &migrate_});
    }
    group.set_shutdown_delay_ns(own.Number("shutdown_delay", 0));
    group.set_stop_on_client_after_ns(StopAfter(given));
    for (const Setting* task : given.All("task")) {
      FillTask(*task, restart, *group.add_tasks());
    }
  }

  int64_t StopAfter(const Setting& group) {
    const Setting& older = group.Block("stop_after_client_disconnect");
    const int64_t after =
        group.Block("disconnect").Block("stop_on_client_after").number;
    if (after != 0 && older.number != 0 && after != older.number) {
      Refuse(source_, older,
             "stop_after_client_disconnect contradicts stop_on_client_after; "
             "keep one of them");
    }
    return std::max(after, older.number);
  }

  // JSON has two lists of ports, so the order of a file cannot be kept.
  void AddPorts(const Setting& given, Group& group) {
    const std::vector<const Setting*> networks = given.All("network");
    if (networks.size() > 1) {
      Refuse(source_, *networks[1], "a group has only one network");
    }
    std::vector<std::pair<std::string, uint32_t>> ports;
    for (const Setting& port : given.Block("network").members) {
      const uint32_t number = Layers{&port}.Count("static", 0);
      if (port.key == "DynamicPorts" && number != 0) {
        Refuse(source_, port, "a port with a Value belongs to ReservedPorts");
      }
      ports.emplace_back(port.Text("Label", port.text), number);
    }
    std::sort(ports.begin(), ports.end());
    for (const auto& [label, number] : ports) {
      Port& port = *group.add_ports();
      port.set_label(label);
      port.set_number(number);
    }
  }

  RestartPolicy RestartOf(const Layers& given) const {
    RestartPolicy policy;
    policy.set_attempts(given.Count("attempts", batch_ ? 3 : 2));
    policy.set_interval_ns(
        given.Number("interval", batch_ ? 24 * kHour : kHour / 2));
    policy.set_delay_ns(given.Number("delay", 15 * kSecond));
    policy.set_waits(given.Text("mode", "fail") == "delay");
    return policy;
  }

  ReschedulePolicy RescheduleOf(const Layers& given) const {
    ReschedulePolicy policy;
    const bool endless = !batch_ && given.Count("attempts", 0) == 0;
    policy.set_unlimited(given.Number("unlimited", endless) != 0);
    policy.set_attempts(given.Count("attempts", batch_ && !policy.unlimited()));
    policy.set_interval_ns(given.Number("interval", batch_ ? 24 * kHour : 0));
    policy.set_delay_ns(given.Number("delay", (batch_ ? 5 : 30) * kSecond));
    policy.set_max_delay_ns(given.Number("max_delay", batch_ ? 0 : kHour));
    const std::string function =
        given.Text("delay_function", batch_ ? "constant" : "exponential");
    policy.set_delay_function(function == "constant" ? DELAY_FUNCTION_CONSTANT
                              : function == "fibonacci"
                                  ? DELAY_FUNCTION_FIBONACCI
                                  : DELAY_FUNCTION_EXPONENTIAL);
    return policy;
  }

  void FillTask(const Setting& given, const Setting& group_restart,
                Task& task) {
    const Layers own{&given};
    task.set_name(given.Text("Name", given.text));
    task.set_driver(given.Text("driver"));
    task.set_user(given.Text("user"));
    const Setting& config = given.Block("config");
    task.set_command(config.Text("command"));
    for (const std::string& arg : config.Block("args").texts)
      task.add_args(arg);
    task.set_work_dir(config.Text("work_dir"));
    CopyPairs(given.Block("env"), task.mutable_env());
    CopyPairs(given.Block("meta"), task.mutable_meta());
    AddConstraints(given, task);
    const Layers resources{&given.Block("resources")};
    task.set_cpu_mhz(resources.Count("cpu", 100));
    task.set_memory_mb(resources.Count("memory", 300));
    *task.mutable_restart() =
        RestartOf({&given.Block("restart"), &group_restart, &restart_});
    const std::string signal = absl::AsciiStrToUpper(given.Text("kill_signal"));
    task.set_kill_signal(signal == "SIGINT" ? "" : signal);
    task.set_kill_timeout_ns(own.Number("kill_timeout", 5 * kSecond));
    task.set_shutdown_delay_ns(own.Number("shutdown_delay", 0));
    task.set_leader(own.Number("leader", 0) != 0);
    const Layers logs{&given.Block("logs")};
    task.set_log_files(logs.Count("max_files", 10));
    task.set_log_file_mb(logs.Count("max_file_size", 10));
    task.set_logs_disabled(logs.Number("disabled", 0) != 0);
  }

  Source& source_;
  const Setting& job_;
  const Form form_;
  const bool batch_;
  // These are the job's blocks, which its groups inherit.
  const Setting& restart_;
  const Setting& reschedule_;
  const Setting& update_;
  const Setting& migrate_;
};

}  // namespace

Job AssembleJob(Source& source, const Setting& job, Form form) {
  return Assembly(source, job, form).Build();
}

}  // namespace jaco::jobs::file
