#include "jaco/agent/runner/task_spec.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/agent/runner/lifecycle.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::agent {
namespace {

template <typename Script>
Probe ScriptProbeOf(const Script& script, jobs::Variables& variables) {
  Probe probe;
  probe.kind = Probe::Kind::kScript;
  probe.timeout = Nanoseconds(script.timeout_ns());
  probe.command = variables.Replace(script.command());
  probe.args = ReplaceEach(script.args(), variables);
  return probe;
}

// A task without a network namespace has the node's address in every mode.
void SetProbeTarget(const TaskContext& context, const jobs::Service& service,
                    const jobs::Check& check, Probe& probe) {
  const std::string& label =
      check.port().empty() ? service.port() : check.port();
  const bool inherits = check.address_mode() == "auto";
  const bool inside =
      !inherits && !check.address_mode().empty() && !context.address.empty();
  jobs::Port port;
  port.set_number(jobs::PortOf(label, context.assignment.ports()));
  for (const jobs::Port& one : context.assignment.ports()) {
    if (one.label() == label) port = one;
  }
  probe.address =
      inside ? context.address : jobs::AddressOf(port, context.options.facts);
  probe.port =
      static_cast<uint16_t>(inside ? jobs::InnerPortOf(port) : port.number());
  if (inherits && !service.address().empty()) {
    // Templates must not choose where the agent connects.
    probe.address = context.VariablesWithEnv().Replace(service.address());
  }
}

}  // namespace

StopPolicy StopPolicyOf(const jobs::Task& task) {
  StopPolicy policy{.timeout = Nanoseconds(task.kill_timeout_ns())};
  if (!task.kill_signal().empty() || jobs::IsContainer(task)) {
    policy.signal = task.kill_signal();
  }
  return policy;
}

absl::StatusOr<ProcessSpec> SpecOf(const TaskContext& context,
                                   const TaskResources& resources,
                                   RenderedTask rendered) {
  const jobs::Task& task = context.task;
  jobs::Variables& variables = rendered.variables;
  ProcessSpec spec;
  for (TaskOutput& output : rendered.outputs) {
    if (!output.file.path.empty()) spec.files.push_back(std::move(output.file));
  }
  if (!task.payload_file().empty()) {
    spec.files.push_back(
        {"local/" + task.payload_file(), context.assignment.job().payload()});
  }
  for (const jobs::Artifact& artifact : task.artifacts()) {
    if (!artifact.chown()) continue;
    const auto fetched = ArtifactSpecOf(context, artifact);
    if (fetched.ok()) spec.chown_paths.push_back(fetched->destination);
  }
  for (const jobs::Upload& upload : task.uploads()) {
    if (upload.kind() != jobs::Upload::KIND_FILES) continue;
    spec.chown_paths.push_back(upload.destination());
  }
  spec.command = variables.Replace(task.command());
  spec.args = ReplaceEach(task.args(), variables);
  spec.env = variables.All();
  spec.user =
      jobs::IsContainer(task) ? variables.Replace(task.user()) : task.user();
  spec.work_dir = variables.Replace(task.work_dir());
  spec.log_files = task.logs_disabled() ? 0 : task.log_files();
  spec.log_file_bytes = uint64_t{task.log_file_mb()} << 20;
  spec.stop = StopPolicyOf(task);
  for (const jobs::Task& other : context.group().tasks()) {
    if (IsSidecar(task) && !IsSidecar(other))
      spec.stops_after.emplace_back(other.name(), StopPolicyOf(other).timeout);
  }
  spec.network_namespace = resources.network.namespace_path;
  spec.secrets_mb = task.secrets_mb();
  if (!context.IsIsolated()) return spec;
  auto sandbox = SandboxOf(context, resources, variables);
  if (!sandbox.ok()) return sandbox.status();
  spec.isolation = *std::move(sandbox);
  return spec;
}

absl::StatusOr<ArtifactSpec> ArtifactSpecOf(const TaskContext& context,
                                            const jobs::Artifact& artifact) {
  jobs::Variables variables = context.VariablesWithEnv();
  const std::string& written = artifact.destination();
  const auto path = context.RelativePath(
      written.empty() ? "local" : variables.Replace(written));
  if (!path.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "artifact destination ", written, ": ", path.status().message()));
  }
  return ArtifactSpec{.source = variables.Replace(artifact.source()),
                      .destination = *path,
                      .mode = artifact.mode(),
                      .options = ReplaceEach(artifact.options(), variables),
                      .headers = ReplaceEach(artifact.headers(), variables),
                      .insecure = artifact.insecure(),
                      .confined = artifact.confined()};
}

VolumeSpec VolumeSpecOf(const jobs::VolumeBinding& volume) {
  const jobs::VolumeOwner& owner = volume.owner();
  VolumeSpec spec{.id = volume.id(), .uid = owner.uid(), .gid = owner.gid()};
  if (owner.mode() != 0) spec.mode = owner.mode();
  return spec;
}

std::set<std::string> VariablesIn(const jobs::Check& check) {
  std::string text =
      absl::StrCat(check.path(), check.tls_server_name(), check.grpc_service(),
                   check.command(), absl::StrJoin(check.args(), ""));
  for (const jobs::Pair& header : check.headers()) text += header.value();
  std::set<std::string> names;
  for (absl::string_view name : absl::StrSplit(text, '}')) {
    const size_t open = name.rfind("${");
    if (open == name.npos) continue;
    name = absl::StripAsciiWhitespace(name.substr(open + 2));
    names.emplace(absl::StripSuffix(absl::StripPrefix(name, "env[\""), "\"]"));
  }
  return names;
}

Probe ProbeOf(const TaskContext& context, const jobs::Service& service,
              const jobs::Check& check,
              jobs::Variables::Values from_templates) {
  jobs::Variables variables = context.VariablesWithEnv();
  variables.Add(std::move(from_templates));
  if (check.type() == jobs::CHECK_TYPE_SCRIPT) {
    Probe script = ScriptProbeOf(check, variables);
    if (check.from_image()) script.command = kImageCheckCommand;
    return script;
  }
  Probe probe;
  probe.timeout = Nanoseconds(check.timeout_ns());
  SetProbeTarget(context, service, check, probe);
  if (check.type() == jobs::CHECK_TYPE_TCP) return probe;
  probe.tls = check.tls();
  probe.tls_skip_verify = check.tls_skip_verify();
  probe.tls_server_name = variables.Replace(check.tls_server_name());
  if (check.type() == jobs::CHECK_TYPE_GRPC) {
    probe.kind = Probe::Kind::kGrpc;
    probe.grpc_service = variables.Replace(check.grpc_service());
    return probe;
  }
  probe.kind = Probe::Kind::kHttp;
  probe.method = check.method().empty() ? "GET" : check.method();
  probe.path = variables.Replace(check.path());
  probe.headers = ReplaceEach(check.headers(), variables);
  probe.body = check.body();
  return probe;
}

Probe ProbeOf(const TaskContext& context, const jobs::ChangeScript& script) {
  jobs::Variables variables = context.VariablesWithEnv();
  return ScriptProbeOf(script, variables);
}

}  // namespace jaco::agent
