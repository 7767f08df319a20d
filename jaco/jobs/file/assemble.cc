#include "jaco/jobs/file/assemble.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::file {
namespace {

std::string PlaceOf(const Source& source, const Setting& setting) {
  return setting.line == 0 ? setting.path : source.Place(setting.line);
}

JobType TypeOf(const std::string& name) {
  for (const JobType type :
       {JOB_TYPE_BATCH, JOB_TYPE_SYSTEM, JOB_TYPE_SYSBATCH}) {
    if (name == TypeName(type)) return type;
  }
  return JOB_TYPE_SERVICE;
}

Periodic PeriodicOf(const Assembly& assembly, const Setting& given) {
  Periodic periodic;
  CopyTexts(given.Block("crons"), periodic.mutable_crons());
  if (const std::string cron = given.Text("cron"); !cron.empty()) {
    if (!periodic.crons().empty()) {
      assembly.Refuse(given, "Only cron or crons may be used");
    }
    periodic.add_crons(cron);
  }
  const std::string zone = given.Text("time_zone");
  periodic.set_time_zone(zone == "UTC" ? "" : zone);
  periodic.set_prohibit_overlap(given.Block("prohibit_overlap").number != 0);
  periodic.set_disabled(Layers{&given}.Number("enabled", 1) == 0);
  return periodic;
}

Repeated<std::string> SetOf(const Setting& list) {
  const std::set<std::string> sorted(list.texts.begin(), list.texts.end());
  return {sorted.begin(), sorted.end()};
}

Parameterized ParameterizedOf(const Setting& given) {
  Parameterized parameterized;
  const std::string rule = given.Text("payload");
  parameterized.set_payload(rule == "required"    ? PAYLOAD_RULE_REQUIRED
                            : rule == "forbidden" ? PAYLOAD_RULE_FORBIDDEN
                                                  : PAYLOAD_RULE_OPTIONAL);
  *parameterized.mutable_meta_required() = SetOf(given.Block("meta_required"));
  *parameterized.mutable_meta_optional() = SetOf(given.Block("meta_optional"));
  return parameterized;
}

int64_t StopAfter(const Assembly& assembly, const Setting& group) {
  const Setting& older = group.Block("stop_after_client_disconnect");
  const int64_t after =
      group.Block("disconnect").Block("stop_on_client_after").number;
  if (after != 0 && older.number != 0 && after != older.number) {
    assembly.Refuse(
        older,
        "stop_after_client_disconnect contradicts stop_on_client_after; "
        "keep one of them");
  }
  return std::max(after, older.number);
}

// Adds the ports sorted by label. JSON splits them into two lists, so their
// order in the file could not be preserved.
void AddPorts(const Assembly& assembly, const Setting& given, Group& group) {
  const std::vector<const Setting*> networks = given.All("network");
  if (networks.size() > 1) {
    assembly.Refuse(*networks[1], "a group can have only one network");
  }
  std::vector<std::pair<std::string, uint32_t>> ports;
  for (const Setting& port : given.Block("network").members) {
    const uint32_t number = Layers{&port}.Count("static", 0);
    if (port.key == "DynamicPorts" && number != 0) {
      assembly.Refuse(port, "a port with a Value must be in ReservedPorts");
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

void FillConfig(const Assembly& assembly, const Setting& config, Task& task) {
  task.set_command(config.Text("command"));
  CopyTexts(config.Block("args"), task.mutable_args());
  task.set_work_dir(config.Text("work_dir"));
  task.set_image(config.Text("image"));
  if (!task.image().empty() && task.driver() == "raw_exec") {
    assembly.Refuse(config.Block("image"), "an image needs the driver exec");
  }
}

void AddTask(const Assembly& assembly, const Setting& given,
             const Setting& group_restart, Group& group) {
  Task& task = *group.add_tasks();
  const Layers own{&given};
  task.set_name(given.Text("Name", given.text));
  task.set_driver(given.Text("driver"));
  task.set_user(given.Text("user"));
  FillConfig(assembly, given.Block("config"), task);
  CopyPairs(given.Block("env"), task.mutable_env());
  CopyPairs(given.Block("meta"), task.mutable_meta());
  AddConstraints(assembly, given, task.mutable_constraints());
  AddAffinities(assembly, given, task.mutable_affinities());
  const Layers resources{&given.Block("resources")};
  task.set_cpu_mhz(resources.Count("cpu", 100));
  task.set_memory_mb(resources.Count("memory", 300));
  *task.mutable_restart() =
      RestartOf(assembly.job.type(),
                {&given.Block("restart"), &group_restart, &assembly.restart});
  const std::string signal = absl::AsciiStrToUpper(given.Text("kill_signal"));
  task.set_kill_signal(signal == "SIGINT" ? "" : signal);
  task.set_kill_timeout_ns(own.Number("kill_timeout", 5 * kSecond));
  task.set_shutdown_delay_ns(own.Number("shutdown_delay", 0));
  task.set_leader(own.Number("leader", 0) != 0);
  const Layers logs{&given.Block("logs")};
  task.set_log_files(logs.Count("max_files", 10));
  task.set_log_file_mb(logs.Count("max_file_size", 10));
  task.set_logs_disabled(logs.Number("disabled", 0) != 0);
  task.set_payload_file(given.Block("dispatch_payload").Text("file"));
  AddTemplates(assembly, given, task.mutable_templates());
  AddServices(assembly, given, &task, group);
}

void FillGroup(const Assembly& assembly, const Setting& given, Group& group) {
  const Layers own{&given};
  group.set_name(given.Text("Name", given.text));
  group.set_count(own.Count("count", 1));
  AddConstraints(assembly, given, group.mutable_constraints());
  AddAffinities(assembly, given, group.mutable_affinities());
  AddSpreads(assembly, given, group.mutable_spreads());
  CopyPairs(given.Block("meta"), group.mutable_meta());
  AddPorts(assembly, given, group);
  group.set_disk_mb(Layers{&given.Block("ephemeral_disk")}.Count("size", 300));
  CheckPolicies(assembly, given);
  FillPolicies(assembly, given, group);
  group.set_shutdown_delay_ns(own.Number("shutdown_delay", 0));
  group.set_stop_on_client_after_ns(StopAfter(assembly, given));
  AddServices(assembly, given, nullptr, group);
  const Setting& restart = given.Block("restart");
  for (const Setting* task : given.All("task")) {
    AddTask(assembly, *task, restart, group);
  }
}

void FillJob(const Assembly& assembly, const Setting& given, Job& job) {
  job.set_id(given.Text("id", given.text));
  job.set_name(given.Text("name", given.text.empty() ? job.id() : given.text));
  job.set_type(TypeOf(given.Text("type")));
  CopyPairs(given.Block("meta"), job.mutable_meta());
  const uint32_t priority = Layers{&given}.Count("priority", 0);
  job.set_priority(priority == 0 ? 50 : priority);
  CopyTexts(given.Block("datacenters"), job.mutable_datacenters());
  if (job.datacenters().empty()) job.add_datacenters("*");
  AddConstraints(assembly, given, job.mutable_constraints());
  AddAffinities(assembly, given, job.mutable_affinities());
  AddSpreads(assembly, given, job.mutable_spreads());
  if (const Setting* periodic = given.Find("periodic")) {
    *job.mutable_periodic() = PeriodicOf(assembly, *periodic);
  }
  if (const Setting* parameterized = given.Find("parameterized")) {
    *job.mutable_parameterized() = ParameterizedOf(*parameterized);
  }
  CheckPolicies(assembly, given);
}

}  // namespace

void Assembly::Refuse(const Setting& setting, absl::string_view message) const {
  source.FailAt(PlaceOf(source, setting), setting.line, message);
}

void Assembly::Warn(const Setting& setting, absl::string_view message) const {
  if (warnings.size() == kWarningsMax) return;
  warnings.push_back(absl::StrCat(PlaceOf(source, setting), ": ", message));
}

void Assembly::RefuseForType(const Setting& block) const {
  Refuse(block, absl::StrCat("Job type \"", TypeName(job.type()),
                             "\" does not allow ", block.key, " block"));
}

void CopyPairs(const Setting& map, Pairs* pairs) {
  for (const auto& [key, value] : map.pairs) {
    Pair& pair = *pairs->Add();
    pair.set_key(key);
    pair.set_value(value);
  }
}

void CopyTexts(const Setting& list, Repeated<std::string>* texts) {
  texts->Add(list.texts.begin(), list.texts.end());
}

Job AssembleJob(Source& source, const Setting& given, Form form,
                std::vector<std::string>& warnings) {
  Job job;
  const Assembly assembly{.source = source,
                          .warnings = warnings,
                          .form = form,
                          .job = job,
                          .restart = given.Block("restart"),
                          .reschedule = given.Block("reschedule"),
                          .update = given.Block("update"),
                          .migrate = given.Block("migrate")};
  FillJob(assembly, given, job);
  // A task directly in the job gets its own group. Like Nomad's CLI, put these
  // groups first.
  for (const Setting* task : given.All("task")) {
    Group& group = *job.add_groups();
    FillGroup(assembly,
              {.line = task->line,
               .path = task->path,
               .text = task->Text("Name", task->text)},
              group);
    AddTask(assembly, *task, {}, group);
  }
  for (const Setting* group : given.All("group")) {
    FillGroup(assembly, *group, *job.add_groups());
  }
  return job;
}

}  // namespace jaco::jobs::file
