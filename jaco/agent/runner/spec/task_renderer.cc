#include "jaco/agent/runner/spec/task_renderer.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/hash.h"
#include "jaco/base/host_port.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::agent {
namespace {

absl::Status AddServices(const TaskContext& context, const jobs::Inputs& inputs,
                         bool needed, jobs::Variables& variables) {
  for (const std::string& name : jobs::ServicesInVariables(context.task)) {
    std::vector<std::string> addresses;
    const jobs::ServiceQuery query(name);
    for (const jobs::Instance* one : jobs::NearestInstances(
             inputs.at({jobs::Input::KIND_SERVICE, std::string(query.name)}),
             jobs::NamespaceOf(context.assignment.job().id()))) {
      if (!query.Takes(*one)) continue;
      addresses.push_back(
          one->port() == 0 ? one->address()
                           : JoinHostPort(one->address(),
                                          static_cast<uint16_t>(one->port())));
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

// A container's entrypoint may switch to another user, who needs the token too.
TaskOutput OutputOf(const jobs::Task& task, const TaskSecrets::Token& token) {
  TaskOutput output;
  output.file = {token.path, token.value,
                 jobs::IsContainer(task) ? 0644U : 0600U};
  output.options.set_change_mode(token.change_mode);
  output.options.set_change_signal(token.change_signal);
  return output;
}

}  // namespace

uint64_t TaskOutput::Hash() const { return Murmur3(file.bytes, {0, 0}).low; }

absl::StatusOr<RenderedTask> TaskRenderer::Render(const TaskContext& context,
                                                  const TemplateTexts& sources,
                                                  bool starts) {
  const jobs::Task& task = context.task;
  const auto tokens = secrets_->Tokens();
  if (!tokens.ok()) return tokens.status();
  RenderedTask rendered{context.BaseVariables()};
  absl::Status status =
      AddServices(context, inputs_, starts, rendered.variables);
  if (!status.ok()) return status;
  for (const TaskSecrets::Token& token : *tokens) {
    if (token.variable.empty()) continue;
    rendered.variables.Add(
        jobs::Variables::Values{{token.variable, token.value}});
  }
  rendered.variables.Add(task.env());
  size_t bytes = 0;
  for (int i = 0; i < task.templates_size(); ++i) {
    const jobs::Template& one = task.templates(i);
    status = AddTemplate(context, i,
                         one.source().empty() ? one.text() : sources.at(i),
                         starts, rendered);
    if (!status.ok()) return OfTemplate(one, status);
    bytes += rendered.outputs.back().file.bytes.size();
    if (bytes > jobs::kRenderedBytesMax) {
      return absl::InvalidArgumentError(
          absl::StrCat("the rendered templates exceed ",
                       jobs::kRenderedBytesMax, " bytes in total"));
    }
  }
  for (const TaskSecrets::Token& token : *tokens) {
    rendered.outputs.push_back(OutputOf(task, token));
  }
  return rendered;
}

absl::Status TaskRenderer::AddTemplate(const TaskContext& context, int position,
                                       const std::string& text, bool starts,
                                       RenderedTask& rendered) {
  const jobs::Template& one = context.task.templates(position);
  jobs::Variables& variables = rendered.variables;
  const auto path = context.RelativePath(variables.Replace(one.destination()));
  if (!path.ok()) return path.status();
  TaskOutput& output = rendered.outputs.emplace_back();
  output.options = one;
  output.file = {.path = *path, .bytes = "", .mode = one.mode()};
  if (one.has_uid()) output.file.uid = one.uid();
  if (one.has_gid()) output.file.gid = one.gid();
  // The process keeps such a file, and no other template depends on it.
  if (one.once() && !starts && !one.is_env()) return absl::OkStatus();
  absl::StatusOr<std::string> bytes =
      rendered_once_.contains(position)
          ? rendered_once_[position]
          : secrets_->Render(position, text, variables);
  if (!bytes.ok()) return bytes.status();
  if (one.once()) rendered_once_[position] = *bytes;
  output.file.bytes = *std::move(bytes);
  if (!one.is_env()) return absl::OkStatus();
  auto values = jobs::ReadEnvironment(output.file.bytes);
  if (!values.ok()) return values.status();
  if (one.is_hidden()) {
    output.file.path.clear();
    for (const auto& [name, value] : *values) variables.AddHidden(name, value);
    return absl::OkStatus();
  }
  for (const auto& [name, value] : *values)
    rendered.from_templates[name] = value;
  variables.Add(*std::move(values));
  return absl::OkStatus();
}

}  // namespace jaco::agent
