// Assembles services and checks.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs::file {
namespace {

// Returns the value of a variable if it is the same on every node.
std::optional<std::string> FixedValue(absl::string_view name,
                                      const Assembly& assembly,
                                      const Group& group, const Task* task) {
  const Job& job = assembly.job;
  if (job.has_multiregion() &&
      (name == "NOMAD_REGION" || absl::StartsWith(name, "NOMAD_META_")))
    return std::nullopt;
  if (name == "NOMAD_REGION" && !assembly.region.empty())
    return std::string(assembly.region);
  if (name == "JOB" || name == "NOMAD_JOB_NAME") return job.name();
  if (name == "NOMAD_JOB_ID") return std::string(JobIdOf(job.id()));
  if (name == "TASKGROUP" || name == "NOMAD_GROUP_NAME") return group.name();
  if (name == "NOMAD_NAMESPACE") return std::string(NamespaceOf(job.id()));
  if (name == "NOMAD_REGION")
    return job.region().empty() ? "global" : job.region();
  if (name == "BASE") {
    return absl::StrCat(job.name(), "-", group.name(),
                        task == nullptr ? "" : "-" + task->name());
  }
  if (task != nullptr && (name == "TASK" || name == "NOMAD_TASK_NAME")) {
    return task->name();
  }
  if (!absl::ConsumePrefix(&name, "NOMAD_META_")) return std::nullopt;
  for (const Pairs* meta : {task == nullptr ? &group.meta() : &task->meta(),
                            &group.meta(), &job.meta()}) {
    if (const std::string* value = FindValue(*meta, name)) return *value;
  }
  return std::nullopt;
}

// Replaces the variables that are known before placement.
std::string WithFixedValues(const Assembly& assembly, int line,
                            absl::string_view rest, const Group& group,
                            const Task* task) {
  std::string name;
  while (assembly.source.ok()) {
    const size_t open = rest.find("${");
    const size_t close = rest.find('}', open);
    if (close == rest.npos) break;
    const std::string value =
        FixedValue(
            absl::StripAsciiWhitespace(rest.substr(open + 2, close - open - 2)),
            assembly, group, task)
            .value_or(std::string(rest.substr(open, close + 1 - open)));
    assembly.source.Spend(line, value.size());
    absl::StrAppend(&name, rest.substr(0, open), value);
    rest.remove_prefix(close + 1);
  }
  return absl::StrCat(name, rest);
}

std::string ServiceName(const Assembly& assembly, const Setting& given,
                        const Group& group, const Task* task) {
  std::string name = WithFixedValues(
      assembly, given.line, given.Text("name", "${BASE}"), group, task);
  if (name.empty() || absl::StrContains(name, "${TASK}") ||
      WithFixedValues(assembly, given.line, name, group, task) != name) {
    assembly.Refuse(
        given, "the service name " + hcl::Quoted(name) +
                   " is empty or has a variable that is not available here");
  }
  return name;
}

// The modes auto and host both select the node's address.
std::string AddressModeOf(const Setting& given) {
  const std::string mode = given.TextUnless("address_mode", "auto");
  return mode == "host" ? "" : mode;
}

void WarnOfUnused(const Assembly& assembly, const Setting& check,
                  std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (check.Block(key).IsEmpty()) continue;
    assembly.Warn(
        check.Block(key),
        absl::StrCat(hcl::Quoted(key), " has no effect in a check of the type ",
                     check.Text("type")));
  }
}

void FillTls(const Assembly& assembly, const Setting& given, Check& check) {
  const std::string protocol =
      absl::AsciiStrToLower(given.Text("protocol", "http"));
  if (check.type() == CHECK_TYPE_HTTP) {
    if (!IsListed(protocol, "http, https")) {
      assembly.Refuse(given.Block("protocol"), "protocol can be http or https");
    }
    check.set_tls(protocol == "https");
  } else if (check.type() == CHECK_TYPE_GRPC) {
    check.set_tls(given.Flag("grpc_use_tls"));
  }
  if (!check.tls()) {
    return WarnOfUnused(assembly, given,
                        {"tls_skip_verify", "tls_server_name"});
  }
  check.set_tls_skip_verify(given.Flag("tls_skip_verify"));
  check.set_tls_server_name(given.Text("tls_server_name"));
}

void FillStatusRules(const Assembly& assembly, const Setting& given,
                     const std::string& usual_on_update, Check& check) {
  const auto threshold = [&given](const char* key) {
    return given.Count(key) == 1 ? 0 : given.Count(key);
  };
  check.set_success_before_passing(threshold("success_before_passing"));
  check.set_failures_before_critical(threshold("failures_before_critical"));
  check.set_initially_passing(given.Text("initial_status") == "passing");
  check.set_start_interval_ns(given.Block("start_interval").number);
  check.set_start_period_ns(given.Block("start_period").number);
  const std::string on_update = given.Text("on_update", usual_on_update);
  check.set_ignored_on_update(on_update == "ignore");
  if (on_update == "ignore_warnings" && check.type() == CHECK_TYPE_SCRIPT) {
    assembly.Refuse(given,
                    "on_update \"ignore_warnings\" is not supported yet for a "
                    "script check");
  }
}

void FillProbe(const Assembly& assembly, const Setting& given, Check& check) {
  const std::string type = absl::AsciiStrToLower(given.Text("type"));
  if (!IsListed(type, "tcp, http, grpc, script")) {
    return assembly.Refuse(given,
                           "a check needs a type: tcp, http, grpc or script");
  }
  check.set_from_image(given.Flag("from_image"));
  if (type == "grpc") {
    check.set_type(CHECK_TYPE_GRPC);
    check.set_grpc_service(given.Text("grpc_service"));
  } else {
    WarnOfUnused(assembly, given, {"grpc_service", "grpc_use_tls"});
  }
  if (type == "http") {
    check.set_type(CHECK_TYPE_HTTP);
    const std::string path = given.Text("path");
    const bool is_relative = !path.empty() && path[0] != '/' && path[0] != '$';
    check.set_path(is_relative ? "/" + path : path);
    check.set_method(absl::AsciiStrToUpper(given.Text("method", "GET")));
    CopyPairs(given.Block("header"), check.mutable_headers());
    check.set_body(given.Text("body"));
  } else {
    WarnOfUnused(assembly, given, {"path", "method", "header", "body"});
  }
  if (type == "script") {
    check.set_type(CHECK_TYPE_SCRIPT);
    check.set_command(given.Text("command"));
    CopyTexts(given.Block("args"), check.mutable_args());
  } else {
    WarnOfUnused(assembly, given, {"command", "args"});
  }
}

// Returns the number, or `otherwise` if it is 0. JSON uses 0 for unset values.
int64_t NumberOr(const Setting& block, const char* key, int64_t otherwise) {
  const int64_t number = block.Block(key).number;
  return number == 0 ? otherwise : number;
}

void FillRestart(const Setting& own, const Setting& of_service, Check& check) {
  check.set_restart_limit(static_cast<uint32_t>(
      NumberOr(own, "limit", NumberOr(of_service, "limit", 0))));
  if (check.restart_limit() == 0) return;
  check.set_restart_grace_ns(
      Layers{&own, &of_service}.Number("grace", kSecond));
}

void AddChecks(const Assembly& assembly, const Setting& of_service,
               const Task* task, Service& service) {
  const Setting& restart = of_service.Block("check_restart");
  const std::string usual_task = of_service.Text("task");
  const std::string on_update = of_service.Text("on_update");
  for (const Setting* given : of_service.All("check")) {
    if (!assembly.source.Spend(
            given->line,
            service.name().size() + usual_task.size() + service.task().size()))
      return;
    Check& check = *service.add_checks();
    check.set_name(given->Text("name"));
    FillProbe(assembly, *given, check);
    FillTls(assembly, *given, check);
    FillStatusRules(assembly, *given, on_update, check);
    check.set_address_mode(AddressModeOf(*given));
    if (!service.address().empty() && check.type() != CHECK_TYPE_SCRIPT &&
        given->TextUnless("address_mode", "auto").empty()) {
      check.set_address_mode("auto");
    }
    check.set_port(GroupPortLabel(task, given->Text("port")));
    if (check.port() == service.port()) check.clear_port();
    check.set_task(given->Text("task", usual_task));
    if (check.task() == service.task()) check.clear_task();
    check.set_interval_ns(NumberOr(*given, "interval", 10 * kSecond));
    check.set_timeout_ns(NumberOr(*given, "timeout", 2 * kSecond));
    FillRestart(given->Block("check_restart"), restart, check);
  }
}

void NameChecks(Service& service) {
  std::set<std::string> names;
  for (const Check& check : service.checks()) names.insert(check.name());
  const std::string usual =
      absl::StrCat("service: \"", service.name(), "\" check");
  int number = 0;
  for (Check& check : *service.mutable_checks()) {
    while (check.name().empty()) {
      const std::string name =
          ++number == 1 ? usual : absl::StrCat(usual, " ", number);
      if (!names.contains(name)) check.set_name(name);
    }
  }
}

// The servers expand a service's variables, and never see rendered templates.
void WarnOfTemplateVariables(const Assembly& assembly, const Setting& given,
                             const Task& task, const Service& service) {
  if (absl::c_none_of(task.templates(),
                      [](const Template& one) { return one.is_env(); }))
    return;
  std::string text = absl::StrCat(service.name(), service.address(),
                                  absl::StrJoin(service.tags(), ""),
                                  absl::StrJoin(service.canary_tags(), ""));
  for (const Pair& pair : service.meta()) text += pair.value();
  for (size_t open = text.find("${"); open != text.npos;) {
    const size_t close = text.find('}', open);
    const std::string name = text.substr(open + 2, close - open - 2);
    open = text.find("${", close);
    if (name.starts_with("NOMAD_") || name.find_first_of(".[") != name.npos ||
        FindValue(task.env(), name) != nullptr)
      continue;
    assembly.Warn(given, "services do not see the variables of templates, so " +
                             hcl::Quoted(name) + " is not expanded");
    return;
  }
}

}  // namespace

void AddServices(const Assembly& assembly, const Setting& owner,
                 const Task* task, Group& group) {
  const std::string task_name = task == nullptr ? "" : task->name();
  for (const Setting* given : owner.All("service")) {
    if (!assembly.source.Spend(given->line, task_name.size())) return;
    if (task != nullptr &&
        (task_name.empty() || FindTask(group, task_name) != task)) {
      assembly.Refuse(owner, "a task with a service needs a unique name");
    }
    if (task != nullptr && given->Text("task", task_name) != task_name) {
      assembly.Refuse(given->Block("task"),
                      "the service of a task cannot name another task");
    }
    Service& service = *group.add_services();
    service.set_name(ServiceName(assembly, *given, group, task));
    service.set_task(task_name);
    service.set_port(GroupPortLabel(task, given->Text("port")));
    service.set_address_mode(AddressModeOf(*given));
    service.set_address(given->Text("address"));
    CopyTexts(given->Block("tags"), service.mutable_tags());
    CopyTexts(given->Block("canary_tags"), service.mutable_canary_tags());
    CopyPairs(given->Block("meta"), service.mutable_meta());
    CopyPairs(given->Block("canary_meta"), service.mutable_canary_meta());
    AddChecks(assembly, *given, task, service);
    NameChecks(service);
    if (task != nullptr)
      WarnOfTemplateVariables(assembly, *given, *task, service);
  }
}

}  // namespace jaco::jobs::file
