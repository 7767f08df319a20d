#include "jaco/jobs/http/exec_parameters.h"

#include <cstdint>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/jobs/exec/exec_messages.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/variables.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

absl::Status BadExecParameter(absl::string_view name, absl::string_view rule) {
  return net::FieldError(name, absl::StrCat(name, " ", rule));
}

absl::Status ReadExecFlag(const net::Query& query, const std::string& name,
                          bool& flag) {
  const auto value = query.Flag(name);
  flag = value.value_or(false);
  return value.status();
}

absl::Status ReadCommandParameters(const net::Query& query, ExecSpec& spec) {
  spec.words = query.All("arg");
  spec.variables = query.All("env");
  spec.user = query.First("user").value_or("");
  spec.directory = query.First("workdir").value_or("");
  if (spec.words.front().empty())
    return BadExecParameter("arg", "must begin with the name of a program");
  for (const std::string& variable : spec.variables) {
    if (variable.starts_with('=') || !absl::StrContains(variable, '='))
      return BadExecParameter("env", "must have the form NAME=VALUE");
  }
  if (!spec.directory.empty() && !spec.directory.starts_with('/'))
    return BadExecParameter("workdir", "must be an absolute path");
  return ReadExecFlag(query, "detach", spec.detach);
}

absl::Status ReadCopyParameters(const net::Query& query, ExecSpec& spec) {
  spec.copy = *query.First("copy");
  spec.path = query.First("path").value_or("");
  spec.name = query.First("source").value_or("");
  const bool needs_name = spec.copy == ExecSpec::kCopyFileIn ||
                          spec.copy == ExecSpec::kCopyDirectoryIn;
  if (!needs_name && spec.copy != ExecSpec::kCopyOut &&
      spec.copy != ExecSpec::kCopyArchiveIn)
    return BadExecParameter("copy", "must be out, file, directory or archive");
  if (spec.path.empty()) return BadExecParameter("path", "must not be empty");
  if (needs_name && (spec.name.empty() || spec.name == ".." ||
                     absl::StrContains(spec.name, '/')))
    return BadExecParameter("source", "must be the name of one file");
  absl::Status status = ReadExecFlag(query, "keep_owners", spec.keeps_owners);
  status.Update(ReadExecFlag(query, "follow_link", spec.follows_link));
  return status;
}

// Nomad's `command` does not take the new parameters, because an older server
// would run that command and ignore them.
absl::Status CheckExecParameterNames(const net::Query& query) {
  int kinds = 0;
  for (const char* name : {"command", "arg", "copy", "port"})
    kinds += query.First(name) ? 1 : 0;
  if (kinds > 1)
    return net::FieldError("command",
                           "give only one of command, arg, copy and port");
  for (const char* name : {"env", "user", "workdir", "detach"}) {
    if (query.First(name) && !query.First("arg"))
      return BadExecParameter(name, "requires arg");
  }
  if (query.All("port").size() <= kForwardedPortsMax) return absl::OkStatus();
  return BadExecParameter(
      "port", absl::StrCat("can be given ", kForwardedPortsMax, " times"));
}

}  // namespace

absl::StatusOr<ExecParameters> ReadExecParameters(const net::Query& query) {
  ExecParameters result = {.ports = query.All("port"), .is_plain = false};
  absl::Status status = CheckExecParameterNames(query);
  if (query.First("arg")) {
    status.Update(ReadCommandParameters(query, result.spec));
  } else if (query.First("copy")) {
    status.Update(ReadCopyParameters(query, result.spec));
  } else if (result.ports.empty()) {
    const auto words = DecodeExecCommand(query.First("command").value_or(""));
    status.Update(words.status());
    if (words.ok()) result.spec.words = *words;
    result.is_plain = true;
  }
  for (const std::string& option : result.spec.Options()) {
    if (absl::StrContains(option, '\0'))
      status.Update(BadExecParameter("a parameter", "contains a null byte"));
  }
  if (!status.ok()) return status;
  return result;
}

// A caller who may submit the job could make any of the image's users the
// task's. The users of other drivers are those of the node.
absl::Status AuthorizeExecSpec(const server::Caller& caller,
                               const std::string& job_key, const Task& task,
                               const ExecSpec& spec) {
  if (spec.user.empty() && spec.copy.empty()) return absl::OkStatus();
  const char* const what =
      spec.copy.empty() ? "choosing the user" : "copying files as root";
  if (!IsContainer(task)) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(what,
                                  " is possible only in a container, and the "
                                  "task has the driver ",
                                  task.driver()));
  }
  if (server::MayForJob(caller, NamespaceOf(job_key), JobIdOf(job_key),
                        server::kRegisterJobs))
    return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat(what,
                                " also requires permission to submit the job: "
                                "the role jobs or the capability submit-job"));
}

absl::StatusOr<std::vector<ForwardedPort>> ResolveForwardedPorts(
    const std::vector<std::string>& names, const Allocation& allocation,
    const HostFacts& facts) {
  std::vector<ForwardedPort> ports;
  for (const std::string& name : names) {
    uint32_t number = 0;
    if (!absl::SimpleAtoi(name, &number) || number > UINT16_MAX) number = 0;
    ForwardedPort& port = ports.emplace_back();
    port.inner = static_cast<uint16_t>(number);
    for (const Port& own : allocation.ports()) {
      if (number == 0 ? own.label() != name : own.number() != number) continue;
      if (number == 0) port.inner = static_cast<uint16_t>(InnerPortOf(own));
      port.on_node = static_cast<uint16_t>(own.number());
      port.node_address = AddressOf(own, facts);
    }
    if (port.inner != 0) continue;
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat(net::QuotedForMessage(name),
                     " is neither a port from 1 to 65535 nor the label of one "
                     "of the allocation's ports"));
  }
  return ports;
}

server::AccessAudit::Details AuditDetailsOf(const ExecParameters& parameters) {
  const ExecSpec& spec = parameters.spec;
  std::vector<std::string> names;
  names.reserve(spec.variables.size());
  for (const std::string& variable : spec.variables)
    names.push_back(variable.substr(0, variable.find('=')));
  return {{"command", spec.words.empty()
                          ? ""
                          : boost::json::serialize(boost::json::array(
                                spec.words.begin(), spec.words.end()))},
          {"user", spec.user},
          {"env", absl::StrJoin(names, ",")},
          {"workdir", spec.directory},
          {"detach", spec.detach ? "true" : ""},
          {"copy", spec.copy},
          {"path", spec.path},
          {"source", spec.name},
          {"ports", absl::StrJoin(parameters.ports, ",")}};
}

}  // namespace jaco::jobs::http
