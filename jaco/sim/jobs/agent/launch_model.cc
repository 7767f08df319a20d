#include "jaco/sim/jobs/agent/launch_model.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

using TaskEnvironment = std::map<std::string, std::string>;

std::string Underscored(absl::string_view name) {
  return absl::StrReplaceAll(name, {{"-", "_"}, {".", "_"}});
}

// Expands the runtime variables that generated jobs use.
std::string ExpandRuntimeVariables(const std::string& text,
                                   const TaskEnvironment& environment,
                                   const jobs::HostFacts& node) {
  if (!absl::StrContains(text, "${")) return text;
  std::vector<std::pair<std::string, std::string>> values = {
      {"${node.unique.name}", node.name()},
      {"${meta.rack}", node.meta(0).value()},
      {"${env[\"NOMAD_DC\"]}", node.datacenter()}};
  for (const auto& [name, value] : environment) {
    values.emplace_back(absl::StrCat("${", name, "}"), value);
    if (name == "NOMAD_PORT_my_admin")
      values.emplace_back("${NOMAD_PORT_my-admin}", value);
  }
  return absl::StrReplaceAll(text, values);
}

TaskEnvironment PredictEnvironment(const jobs::HostFacts& node,
                                   const jobs::Assignment& assignment,
                                   const jobs::Task& task) {
  const jobs::Job& job = assignment.job();
  const jobs::Group& group = job.groups(0);
  const bool sandboxed = task.driver() == "exec";
  const std::string shared = sandboxed ? "" : "/alloc/" + assignment.id();
  const std::string own =
      sandboxed ? "" : absl::StrCat(shared, "/", task.name());
  TaskEnvironment all = {
      {"NOMAD_JOB_ID", job.id()},
      {"NOMAD_JOB_NAME", job.name()},
      {"NOMAD_GROUP_NAME", group.name()},
      {"NOMAD_TASK_NAME", task.name()},
      {"NOMAD_ALLOC_ID", assignment.id()},
      {"NOMAD_SHORT_ALLOC_ID", assignment.id().substr(0, 8)},
      {"NOMAD_ALLOC_NAME",
       absl::StrCat(job.id(), ".", group.name(), "[", assignment.slot(), "]")},
      {"NOMAD_ALLOC_INDEX", absl::StrCat(assignment.slot())},
      {"NOMAD_ALLOC_DIR", shared + "/alloc"},
      {"NOMAD_TASK_DIR", own + "/local"},
      {"NOMAD_SECRETS_DIR", own + "/secrets"},
      {"NOMAD_CPU_LIMIT", absl::StrCat(task.cpu_mhz())},
      {"NOMAD_MEMORY_LIMIT", absl::StrCat(task.memory_mb())},
      {"NOMAD_DC", node.datacenter()},
      {"NOMAD_REGION", "global"},
      {"NOMAD_NAMESPACE", "default"}};
  if (task.image().empty()) all["MODE"] = "agent";
  if (!job.parent_id().empty()) all["NOMAD_JOB_PARENT_ID"] = job.parent_id();
  for (const jobs::Port& port : assignment.ports()) {
    const std::string label = Underscored(port.label());
    all["NOMAD_PORT_" + label] = all["NOMAD_HOST_PORT_" + label] =
        all["NOMAD_ALLOC_PORT_" + label] = absl::StrCat(port.number());
    all["NOMAD_IP_" + label] = all["NOMAD_HOST_IP_" + label] = node.address();
    all["NOMAD_ADDR_" + label] = all["NOMAD_HOST_ADDR_" + label] =
        absl::StrCat(node.address(), ":", port.number());
  }
  for (const jobs::Pairs* meta : {&job.meta(), &group.meta(), &task.meta()}) {
    for (const jobs::Pair& pair : *meta) {
      const std::string name = "NOMAD_META_" + Underscored(pair.key());
      const std::string value = ExpandRuntimeVariables(pair.value(), all, node);
      all[name] = all[absl::AsciiStrToUpper(name)] = value;
    }
  }
  for (const jobs::Pair& pair : task.env())
    all[pair.key()] = ExpandRuntimeVariables(pair.value(), all, node);
  return all;
}

std::string TextDifference(const std::string& expected,
                           const std::string& actual) {
  return expected == actual
             ? ""
             : absl::StrCat("has \"", absl::CEscape(actual), "\" instead of \"",
                            absl::CEscape(expected), "\"");
}

std::string CheckTaskFiles(const jobs::Job& job, const jobs::Task& task,
                           const env::ProcessSpec& spec) {
  std::string expected;
  for (const jobs::Template& one : task.templates())
    absl::StrAppend(&expected, one.destination(), ":", one.mode(), " ");
  if (!task.payload_file().empty())
    absl::StrAppend(&expected, "local/", task.payload_file(), ":", 0644, " ");
  std::string actual;
  for (const env::TaskFile& file : spec.files)
    absl::StrAppend(&actual, file.path, ":", file.mode, " ");
  if (expected != actual || task.payload_file().empty())
    return TextDifference(expected, actual);
  return spec.files.back().bytes == job.payload() ? ""
                                                  : "has the wrong payload";
}

}  // namespace

uint32_t PredictPort(
    const std::string& port,
    const google::protobuf::RepeatedPtrField<jobs::Port>& ports) {
  uint32_t number = 0;
  if (absl::SimpleAtoi(port, &number)) return number;
  const auto found = absl::c_find_if(
      ports, [&](const jobs::Port& one) { return one.label() == port; });
  return found == ports.end() ? 0 : found->number();
}

std::string CheckProcessSpec(const jobs::HostFacts& node,
                             const jobs::Assignment& assignment,
                             const jobs::Task& task,
                             const env::ProcessSpec& spec) {
  if (std::string error = CheckTaskFiles(assignment.job(), task, spec);
      !error.empty())
    return error;
  TaskEnvironment environment = PredictEnvironment(node, assignment, task);
  for (int i = 0; i < task.templates_size(); ++i) {
    if (!task.templates(i).is_env()) continue;
    const std::pair<std::string, std::string> quoted =
        absl::StrSplit(spec.files[i].bytes, '"');
    environment["MODE"] = "file";
    environment["FROM_KEY"] = quoted.second;
  }
  std::set<absl::string_view> given(spec.env.begin(), spec.env.end());
  for (const auto& [name, value] : environment) {
    if (given.erase(absl::StrCat(name, "=", value)) == 0)
      return absl::StrCat("lacks ", name, "=", absl::CEscape(value));
  }
  if (!given.empty())
    return absl::StrCat("has the unexpected variable ", *given.begin());
  std::string expected = ExpandRuntimeVariables(
      absl::StrCat(task.command(), "|", absl::StrJoin(task.args(), "|"), " as ",
                   task.user(), " in ", task.work_dir(), ", logs ",
                   task.logs_disabled() ? 0 : task.log_files(), "x",
                   task.log_file_mb() * 1024 * 1024),
      environment, node);
  std::string actual =
      absl::StrCat(spec.command, "|", absl::StrJoin(spec.args, "|"), " as ",
                   spec.user, " in ", spec.work_dir, ", logs ", spec.log_files,
                   "x", spec.log_file_bytes);
  if (task.driver() == "exec")
    absl::StrAppend(&expected, ", sandbox ", task.cpu_mhz(), " ",
                    task.memory_mb(), " ", task.image());
  if (spec.isolation.has_value())
    absl::StrAppend(&actual, ", sandbox ", spec.isolation->cpu_mhz, " ",
                    spec.isolation->memory_mb, " ", spec.isolation->image);
  return TextDifference(expected, actual) +
         (spec.lease == Instant::Never() ? ""
                                         : CheckStopPolicy(task, spec.stop));
}

std::string CheckProbe(const jobs::HostFacts& node,
                       const jobs::Assignment& assignment,
                       const jobs::Service& service, const jobs::Check& check,
                       const env::Probe& probe) {
  const bool is_script = check.type() == jobs::CHECK_TYPE_SCRIPT;
  const uint32_t port =
      is_script
          ? 0
          : PredictPort(check.port().empty() ? service.port() : check.port(),
                        assignment.ports());
  std::string expected =
      absl::StrCat(check.type(), " ", is_script ? "" : node.address(), ":",
                   port, " ", check.method(), check.path(), " ", check.body(),
                   " ", check.command(), absl::StrJoin(check.args(), "|"));
  for (const jobs::Pair& header : check.headers())
    absl::StrAppend(&expected, header.key(), "=", header.value());
  return TextDifference(
      absl::StrReplaceAll(expected, {{"${NOMAD_ALLOC_INDEX}",
                                      absl::StrCat(assignment.slot())}}),
      absl::StrCat(static_cast<int>(probe.kind), " ", probe.address, ":",
                   probe.port, " ", probe.method, probe.path, " ", probe.body,
                   " ", probe.command, absl::StrJoin(probe.args, "|"),
                   absl::StrJoin(probe.headers, "", absl::PairFormatter("="))));
}

std::string CheckStopPolicy(const jobs::Task& task,
                            const env::StopPolicy& policy) {
  return TextDifference(
      absl::StrCat(task.kill_signal().empty() ? "SIGINT" : task.kill_signal(),
                   " for ", task.kill_timeout_ns(), " ns"),
      absl::StrCat(policy.signal, " for ", policy.timeout.nanoseconds(),
                   " ns"));
}

std::string CheckAssignment(const jobs::JobTables& tables,
                            const jobs::Assignment& assignment) {
  const jobs::Allocation* one = tables.FindAllocation(assignment.id());
  if (one == nullptr || one->version_index() != assignment.version_index())
    return "";
  const jobs::Job& job = tables.VersionOf(*one).job();
  const jobs::Group& group = tables.GroupOf(*one);
  jobs::Assignment expected = assignment;
  jobs::Job& part = *expected.mutable_job();
  part.set_id(job.id());
  part.set_name(job.name());
  part.set_type(job.type());
  part.set_parent_id(job.parent_id());
  part.set_payload(job.payload());
  *part.mutable_meta() = job.meta();
  *part.mutable_groups(0) = group;
  expected.set_slot(one->slot());
  *expected.mutable_ports() = one->ports();
  if (one->stop() == jobs::STOP_REASON_NONE) expected.set_stop(false);
  // The allocation may have been marked since the assignment was sent.
  const bool deploys =
      !one->deployment_id().empty() && (one->verdict() == jobs::VERDICT_NONE ||
                                        assignment.healthy_deadline_ns() != 0);
  const bool rebalanced = one->cause() == jobs::CAUSE_REBALANCE;
  const jobs::Rolling& policy =
      !deploys && (rebalanced || one->cause() == jobs::CAUSE_MIGRATION)
          ? group.migrate()
          : group.update();
  const int64_t deadline_ns = group.update().healthy_deadline_ns();
  expected.set_min_healthy_time_ns(policy.min_healthy_time_ns());
  expected.set_ignores_checks(policy.health_check() ==
                              jobs::HEALTH_CHECK_TASK_STATES);
  expected.set_healthy_deadline_ns(deploys ? deadline_ns : 0);
  if (rebalanced && one->deployment_id().empty() && deadline_ns != 0)
    expected.set_healthy_deadline_ns(deadline_ns +
                                     policy.min_healthy_time_ns());
  return FieldDifferences(expected, assignment);
}

}  // namespace jaco::sim
