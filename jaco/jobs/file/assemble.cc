#include "jaco/jobs/file/assemble.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::jobs::file {
namespace {

std::string PlaceOf(const hcl::Source& source, const Setting& setting) {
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

void FillResources(const Setting& given, Task& task) {
  const Layers resources{&given};
  task.set_cores(given.Count("cores"));
  task.set_cpu_mhz(resources.Count("cpu", task.cores() == 0 ? 100 : 0));
  task.set_memory_mb(resources.Count("memory", 300));
  const bool is_unlimited = given.Block("memory_max").number < 0;
  task.set_memory_max_mb(is_unlimited ? INT32_MAX : given.Count("memory_max"));
  task.set_secrets_mb(given.Count("secrets"));
}

void FillStopping(const Assembly& assembly, const Setting& given, Task& task) {
  const Layers own{&given};
  // A container's default signal comes from its image.
  const std::string signal = SignalName(given.Text("kill_signal"));
  task.set_kill_signal(signal == "SIGINT" && !IsContainer(task) ? "" : signal);
  const int64_t timeout = own.Number("kill_timeout", 5 * kSecond);
  task.set_kill_timeout_ns(std::min(timeout, kKillTimeoutMax.nanoseconds()));
  if (timeout != task.kill_timeout_ns()) {
    assembly.Warn(given.Block("kill_timeout"),
                  absl::StrCat("kill_timeout is reduced to the maximum of ",
                               task.kill_timeout_ns() / kSecond, "s"));
  }
  task.set_shutdown_delay_ns(own.Number("shutdown_delay", 0));
  task.set_leader(given.Flag("leader"));
}

void FillCount(const Assembly& assembly, const Setting& given, Group& group) {
  const Layers scaling{&given.Block("scaling")};
  group.set_count(Layers{&given}.Count("count", scaling.Count("min", 1)));
  if (given.Find("scaling") == nullptr) return;
  if (scaling.Find("max") == nullptr) {
    assembly.Refuse(given.Block("scaling"), "scaling needs max");
  }
  ScalingPolicy& policy = *group.mutable_scaling();
  policy.set_min(scaling.Count("min", group.count()));
  policy.set_max(scaling.Count("max", 0));
  policy.set_disabled(scaling.Number("enabled", 1) == 0);
  policy.set_policy_json(scaling.Text("policy", ""));
}

void AddTask(const Assembly& assembly, const Setting& given,
             const Setting& group_restart, const Setting* vault, Group& group) {
  Task& task = *group.add_tasks();
  task.set_name(given.Text("Name", given.text));
  task.set_driver(given.Text("driver"));
  task.set_user(given.Text("user"));
  AddTaskPorts(assembly, given.Block("resources"), task, group);
  FillConfig(assembly, given.Block("config"), task, group);
  CopyPairs(given.Block("env"), task.mutable_env());
  CopyPairs(given.Block("meta"), task.mutable_meta());
  AddConstraints(assembly, given, task.mutable_constraints());
  AddAffinities(assembly, given, task.mutable_affinities());
  FillResources(given.Block("resources"), task);
  AddDevices(assembly, given, task);
  const Layers restart{&given.Block("restart"), &group_restart,
                       &assembly.restart};
  *task.mutable_restart() = RestartOf(assembly.job.type(), restart);
  task.set_renders_on_restart(restart.Number("render_templates", 0) != 0);
  FillStopping(assembly, given, task);
  const Layers logs{&given.Block("logs")};
  task.set_log_files(logs.Count("max_files", 10));
  task.set_log_file_mb(logs.Count("max_file_size", 10));
  task.set_logs_disabled(logs.Number("disabled", 0) != 0);
  task.set_payload_file(given.Block("dispatch_payload").Text("file"));
  FillSetup(assembly, given, vault, task);
  AddServices(assembly, given, &task, group);
  CompleteTask(assembly, given, group);
}

// Released versions ran groups without containers, and checked them at the
// node's address. A node may be unable to reach such a service's own address.
void KeepChecksOnNodeWithoutContainers(Group& group) {
  for (const Task& task : group.tasks()) {
    if (IsContainer(task)) return;
  }
  for (Service& service : *group.mutable_services()) {
    for (Check& check : *service.mutable_checks()) {
      if (check.address_mode() == "auto") check.clear_address_mode();
    }
  }
}

void FillGroup(const Assembly& assembly, const Setting& given, Group& group) {
  const Layers own{&given};
  group.set_name(given.Text("Name", given.text));
  FillCount(assembly, given, group);
  AddConstraints(assembly, given, group.mutable_constraints());
  AddAffinities(assembly, given, group.mutable_affinities());
  AddSpreads(assembly, given, group.mutable_spreads());
  CopyPairs(given.Block("meta"), group.mutable_meta());
  FillNetwork(assembly, given, group);
  FillIngress(given, group);
  FillDependencies(given, group);
  FillStorage(assembly, given, group);
  CheckPolicies(assembly, given);
  FillPolicies(assembly, given, group);
  group.set_shutdown_delay_ns(own.Number("shutdown_delay", 0));
  group.set_stop_on_client_after_ns(StopAfter(assembly, given));
  AddServices(assembly, given, nullptr, group);
  const Setting& restart = given.Block("restart");
  const Setting* vault = given.Find("vault");
  if (vault == nullptr) vault = assembly.vault;
  for (const Setting* task : given.All("task")) {
    AddTask(assembly, *task, restart, vault, group);
  }
  EnsureMainTask(assembly, given, group);
  WarnOfUnpublishedPorts(assembly, given, group);
}

void FillNames(const Assembly& assembly, const Setting& given, Job& job) {
  const std::string id = given.Text("id", given.text);
  const std::string name_space = given.Text("namespace");
  if (absl::StrContains(name_space + id, kJobKeySeparator)) {
    assembly.Refuse(given, "Job ID or namespace contains a control character");
  }
  job.set_id(JobKey(name_space, id));
  job.set_name(given.Text("name", given.text.empty() ? id : given.text));
  job.set_region(given.TextUnless("region", "global"));
  job.set_node_pool(given.TextUnless("node_pool", "default"));
}

Multiregion MultiregionOf(const Setting& given) {
  Multiregion multiregion;
  const Setting& strategy = given.Block("strategy");
  multiregion.set_max_parallel(strategy.Count("max_parallel"));
  if (strategy.Text("on_failure") == "fail_all")
    multiregion.set_on_failure(Multiregion::ON_FAILURE_FAIL_ALL);
  if (strategy.Text("on_failure") == "fail_local")
    multiregion.set_on_failure(Multiregion::ON_FAILURE_FAIL_LOCAL);
  for (const Setting* block : given.All("region")) {
    Multiregion::Region& region = *multiregion.add_regions();
    region.set_name(block->Text("Name", block->text));
    region.set_count(block->Count("count"));
    CopyTexts(block->Block("datacenters"), region.mutable_datacenters());
    region.set_node_pool(block->Text("node_pool"));
    CopyPairs(block->Block("meta"), region.mutable_meta());
  }
  return multiregion;
}

void FillJob(const Assembly& assembly, const Setting& given, Job& job) {
  FillNames(assembly, given, job);
  // API clients send an empty object for a block that is not set.
  if (const Setting* block = given.Find("multiregion");
      block != nullptr && (assembly.form == Form::kHcl || !block->IsEmpty()))
    *job.mutable_multiregion() = MultiregionOf(*block);
  if (assembly.form == Form::kHcl && job.has_multiregion() &&
      !job.region().empty()) {
    assembly.Refuse(given.Block("region"),
                    "a job with a multiregion block cannot also set region");
  }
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

Job AssembleJob(hcl::Source& source, const Setting& given, Form form,
                absl::string_view region, std::vector<std::string>& warnings) {
  Job job;
  const Assembly assembly{.source = source,
                          .warnings = warnings,
                          .form = form,
                          .region = region,
                          .job = job,
                          .restart = given.Block("restart"),
                          .reschedule = given.Block("reschedule"),
                          .update = given.Block("update"),
                          .migrate = given.Block("migrate"),
                          .vault = given.Find("vault")};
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
    AddTask(assembly, *task, {}, assembly.vault, group);
  }
  for (const Setting* group : given.All("group")) {
    FillGroup(assembly, *group, *job.add_groups());
  }
  for (Group& group : *job.mutable_groups()) {
    SortPorts(*group.mutable_ports());
    KeepChecksOnNodeWithoutContainers(group);
  }
  return job;
}

}  // namespace jaco::jobs::file
