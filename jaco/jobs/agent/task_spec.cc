#include "jaco/jobs/agent/task_spec.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/base/host_port.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/variables.h"

namespace jaco::agent {
namespace {

using jobs::Variables;

bool IsIsolated(const jobs::Task& task) { return task.driver() == "exec"; }

// A task with an image does not get the agent's task_env, because the image
// provides its own PATH and similar variables.
Variables VariablesOf(const AllocContext& context, const jobs::Task& task) {
  Variables::Values given;
  for (const std::string& variable : context.options.task_env) {
    if (!task.image().empty()) break;
    given.insert(std::pair<std::string, std::string>(
        absl::StrSplit(variable, absl::MaxSplits('=', 1))));
  }
  const absl::string_view shared = IsIsolated(task) ? "" : context.directory;
  const std::string own =
      IsIsolated(task) ? "" : absl::StrCat(shared, "/", task.name());
  given["NOMAD_ALLOC_DIR"] = absl::StrCat(shared, "/alloc");
  given["NOMAD_TASK_DIR"] = own + "/local";
  given["NOMAD_SECRETS_DIR"] = own + "/secrets";
  const jobs::Assignment& assignment = context.assignment;
  return Variables({context.host_id, context.options.facts, assignment.id(),
                    assignment.slot(), assignment.ports()},
                   assignment.job(), assignment.job().groups(0), &task,
                   std::move(given));
}

absl::Status AddServices(const jobs::Task& task, const jobs::Inputs& inputs,
                         bool needed, Variables& variables) {
  for (const std::string& name : jobs::ServicesInVariables(task)) {
    std::vector<std::string> addresses;
    const jobs::ServiceQuery query(name);
    for (const jobs::Instance& one :
         inputs.at({jobs::Input::KIND_SERVICE, std::string(query.name)})
             .instances()) {
      if (!query.Takes(one)) continue;
      addresses.push_back(
          one.port() == 0
              ? one.address()
              : JoinHostPort(one.address(), static_cast<uint16_t>(one.port())));
    }
    if (addresses.empty() && needed)
      return absl::UnavailableError("service " + name);
    variables.AddHidden("service." + name, absl::StrJoin(addresses, ","));
  }
  return absl::OkStatus();
}

absl::Status OfTemplate(const jobs::Template& one, const absl::Status& error) {
  if (absl::IsUnavailable(error)) return error;
  return absl::Status(error.code(),
                      absl::StrCat(one.destination(), ": ", error.message()));
}

// Renders the templates in order. Each sees the variables that earlier ones
// define.
absl::Status AddTemplates(const jobs::Task& task, const jobs::Inputs& inputs,
                          Variables& variables, env::ProcessSpec& spec) {
  size_t bytes = 0;
  for (const jobs::Template& one : task.templates()) {
    absl::StatusOr<std::string> text =
        jobs::Render(one.text(), inputs, variables);
    if (!text.ok()) return OfTemplate(one, text.status());
    bytes += text->size();
    if (bytes > jobs::kRenderedBytesMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("the rendered templates exceed ",
                       jobs::kRenderedBytesMax, " bytes in total"));
    }
    if (one.is_env()) {
      absl::StatusOr<Variables::Values> values = jobs::ReadEnvironment(*text);
      if (!values.ok()) return OfTemplate(one, values.status());
      variables.Add(*std::move(values));
    }
    spec.files.push_back(
        {jobs::PathInTask(one.destination()), *std::move(text), one.mode()});
  }
  return absl::OkStatus();
}

}  // namespace

env::StopPolicy StopPolicyOf(const jobs::Task& task) {
  env::StopPolicy policy{.timeout = Nanoseconds(task.kill_timeout_ns())};
  if (!task.kill_signal().empty()) policy.signal = task.kill_signal();
  return policy;
}

absl::StatusOr<env::ProcessSpec> SpecOf(const AllocContext& context,
                                        const jobs::Task& task,
                                        const jobs::Inputs& inputs,
                                        bool starts) {
  env::ProcessSpec spec;
  Variables variables = VariablesOf(context, task);
  absl::Status status = AddServices(task, inputs, starts, variables);
  variables.Add(task.env());
  if (status.ok()) status = AddTemplates(task, inputs, variables, spec);
  if (!status.ok()) return status;
  if (!task.payload_file().empty()) {
    spec.files.push_back(
        {"local/" + task.payload_file(), context.assignment.job().payload()});
  }
  spec.command = variables.Replace(task.command());
  for (const std::string& arg : task.args()) {
    spec.args.push_back(variables.Replace(arg));
  }
  spec.env = variables.All();
  spec.user = task.user();
  spec.work_dir = variables.Replace(task.work_dir());
  spec.log_files = task.logs_disabled() ? 0 : task.log_files();
  spec.log_file_bytes = uint64_t{task.log_file_mb()} << 20;
  spec.stop = StopPolicyOf(task);
  if (IsIsolated(task)) {
    spec.isolation = {task.cpu_mhz(), task.memory_mb(),
                      variables.Replace(task.image())};
  }
  return spec;
}

env::Probe ProbeOf(const AllocContext& context, const jobs::Task& task,
                   const jobs::Service& service, const jobs::Check& check) {
  Variables variables = VariablesOf(context, task);
  variables.Add(task.env());
  env::Probe probe;
  probe.timeout = Nanoseconds(check.timeout_ns());
  if (check.type() == jobs::CHECK_TYPE_SCRIPT) {
    probe.kind = env::Probe::Kind::kScript;
    probe.command = variables.Replace(check.command());
    for (const std::string& arg : check.args())
      probe.args.push_back(variables.Replace(arg));
    return probe;
  }
  probe.address = context.options.facts.address();
  probe.port = static_cast<uint16_t>(
      jobs::PortOf(check.port().empty() ? service.port() : check.port(),
                   context.assignment.ports()));
  if (check.type() == jobs::CHECK_TYPE_TCP) return probe;
  probe.kind = env::Probe::Kind::kHttp;
  probe.method = check.method().empty() ? "GET" : check.method();
  probe.path = variables.Replace(check.path());
  for (const jobs::Pair& header : check.headers()) {
    probe.headers.emplace_back(header.key(), variables.Replace(header.value()));
  }
  probe.body = check.body();
  return probe;
}

}  // namespace jaco::agent
