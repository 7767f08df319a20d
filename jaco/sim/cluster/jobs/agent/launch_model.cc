#include "jaco/sim/cluster/jobs/agent/launch_model.h"

#include <cstdint>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/catalog_model.h"
#include "jaco/sim/cluster/jobs/agent/task_variables.h"
#include "jaco/sim/cluster/jobs/agent/template_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

std::string TextDifference(const std::string& expected,
                           const std::string& actual) {
  return expected == actual
             ? ""
             : absl::StrCat("has \"", absl::CEscape(actual), "\" instead of \"",
                            absl::CEscape(expected), "\"");
}

std::string CheckTaskFiles(const jobs::Job& job, const jobs::Task& task,
                           const agent::ProcessSpec& spec) {
  std::string expected;
  for (const jobs::Template& one : task.templates())
    absl::StrAppend(&expected, one.destination(), ":", one.mode(), " ");
  if (!task.payload_file().empty())
    absl::StrAppend(&expected, "local/", task.payload_file(), ":", 0644, " ");
  std::string actual;
  for (const agent::TaskFile& file : spec.files)
    absl::StrAppend(&actual, file.path, ":", file.mode, " ");
  if (expected != actual || task.payload_file().empty())
    return TextDifference(expected, actual);
  return spec.files.back().bytes == job.payload() ? ""
                                                  : "has the wrong payload";
}

}  // namespace

std::string PeersOf(const agent::ProcessSpec& spec) {
  const std::string prefix = absl::StrCat(kPeersVariable, "=");
  for (const std::string& variable : spec.env) {
    if (variable.starts_with(prefix)) return variable.substr(prefix.size());
  }
  return "";
}

std::string CheckProcessSpec(const jobs::Host& node,
                             const jobs::Assignment& assignment,
                             const jobs::Task& task,
                             const agent::ProcessSpec& spec) {
  if (std::string error = CheckTaskFiles(assignment.job(), task, spec);
      !error.empty())
    return error;
  TaskVariables variables(node, assignment, task);
  if (WaitsForPeers(task)) variables.Set(kPeersVariable, PeersOf(spec));
  for (int i = 0; i < task.templates_size(); ++i) {
    if (task.templates(i).is_env())
      ApplyEnvFile(spec.files[i].bytes, variables);
  }
  std::set<absl::string_view> given(spec.env.begin(), spec.env.end());
  for (const auto& [name, value] : variables.environment()) {
    if (given.erase(absl::StrCat(name, "=", value)) == 0)
      return absl::StrCat("lacks ", name, "=", absl::CEscape(value));
  }
  if (!given.empty())
    return absl::StrCat("has the unexpected variable ", *given.begin());
  std::string expected = variables.Expand(
      absl::StrCat(task.command(), "|", absl::StrJoin(task.args(), "|"), " as ",
                   task.user(), " in ", task.work_dir(), ", logs ",
                   task.logs_disabled() ? 0 : task.log_files(), "x",
                   task.log_file_mb() * 1024 * 1024));
  std::string actual =
      absl::StrCat(spec.command, "|", absl::StrJoin(spec.args, "|"), " as ",
                   spec.user, " in ", spec.work_dir, ", logs ", spec.log_files,
                   "x", spec.log_file_bytes);
  if (task.driver() == "exec")
    absl::StrAppend(&expected, ", sandbox ", task.cpu_mhz(), " ",
                    task.memory_mb(), " ", variables.Expand(task.image()));
  if (spec.isolation.has_value())
    absl::StrAppend(&actual, ", sandbox ", spec.isolation->cpu_mhz, " ",
                    spec.isolation->memory_mb, " ", spec.isolation->image);
  return TextDifference(expected, actual) +
         (spec.lease == Instant::Never() ? ""
                                         : CheckStopPolicy(task, spec.stop));
}

std::string CheckProbe(const jobs::Host& node,
                       const jobs::Assignment& assignment,
                       const jobs::Task& task, const jobs::Service& service,
                       const jobs::Check& check, const agent::Probe& probe) {
  const bool is_script = check.type() == jobs::CHECK_TYPE_SCRIPT;
  const uint32_t port =
      is_script
          ? 0
          : PredictPort(check.port().empty() ? service.port() : check.port(),
                        assignment.ports());
  std::string expected = absl::StrCat(
      check.type(), " ", is_script ? "" : node.facts().address(), ":", port,
      " ", check.method(), check.path(), " ", check.body(), " ",
      check.command(), absl::StrJoin(check.args(), "|"));
  for (const jobs::Pair& header : check.headers())
    absl::StrAppend(&expected, header.key(), "=", header.value());
  return TextDifference(
      absl::StrContains(expected, '$')
          ? TaskVariables(node, assignment, task).Expand(expected)
          : expected,
      absl::StrCat(static_cast<int>(probe.kind), " ", probe.address, ":",
                   probe.port, " ", probe.method, probe.path, " ", probe.body,
                   " ", probe.command, absl::StrJoin(probe.args, "|"),
                   absl::StrJoin(probe.headers, "", absl::PairFormatter("="))));
}

std::string CheckStopPolicy(const jobs::Task& task,
                            const agent::StopPolicy& policy) {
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
  jobs::Group& sent = *part.mutable_groups(0);
  sent = group;
  if (assignment.stop() && one->no_shutdown_delay()) {
    sent.clear_shutdown_delay_ns();
    for (jobs::Task& task : *sent.mutable_tasks())
      task.clear_shutdown_delay_ns();
  }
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
