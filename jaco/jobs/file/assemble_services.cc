// Assembles services, checks and templates.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/template.h"

namespace jaco::jobs::file {
namespace {

// Returns the value of a variable if it is the same on every node.
std::optional<std::string> FixedValue(absl::string_view name, const Job& job,
                                      const Group& group, const Task* task) {
  if (name == "JOB" || name == "NOMAD_JOB_NAME") return job.name();
  if (name == "NOMAD_JOB_ID") return job.id();
  if (name == "TASKGROUP" || name == "NOMAD_GROUP_NAME") return group.name();
  if (name == "NOMAD_NAMESPACE") return "default";
  if (name == "NOMAD_REGION") return "global";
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

std::string ServiceName(const Assembly& assembly, const Setting& given,
                        const Group& group, const Task* task) {
  const std::string written = given.Text("name", "${BASE}");
  std::string name;
  absl::string_view rest = written;
  while (assembly.source.ok()) {
    const size_t open = rest.find("${");
    const size_t close = rest.find('}', open);
    if (close == rest.npos) break;
    const std::optional<std::string> value = FixedValue(
        absl::StripAsciiWhitespace(rest.substr(open + 2, close - open - 2)),
        assembly.job, group, task);
    if (!value.has_value()) break;
    assembly.source.Spend(given.line, value->size());
    absl::StrAppend(&name, rest.substr(0, open), *value);
    rest.remove_prefix(close + 1);
  }
  absl::StrAppend(&name, rest);
  if (const size_t open = name.find("${"); open != name.npos) {
    assembly.Refuse(given,
                    absl::StrCat("a service name must be the same on every "
                                 "node, so it cannot contain ",
                                 Quoted(name.substr(open)),
                                 "; use ${JOB}, ${TASKGROUP}, ${BASE}, "
                                 "${NOMAD_META_key} or, in a task, ${TASK}"));
  }
  return name;
}

void WarnOfUnused(const Assembly& assembly, const Setting& check,
                  std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (check.Block(key).IsEmpty()) continue;
    assembly.Warn(
        check.Block(key),
        absl::StrCat(Quoted(key), " has no effect in a check of the type ",
                     check.Text("type")));
  }
}

void FillProbe(const Assembly& assembly, const Setting& given, Check& check) {
  const std::string type = given.Text("type");
  if (type.empty())
    assembly.Refuse(given, "a check needs a type: tcp, http or script");
  if (type == "http") {
    check.set_type(CHECK_TYPE_HTTP);
    check.set_path(given.Text("path"));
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
               Service& service) {
  const Setting& restart = of_service.Block("check_restart");
  const std::string usual_task = of_service.Text("task");
  for (const Setting* given : of_service.All("check")) {
    if (!assembly.source.Spend(given->line,
                               service.name().size() + usual_task.size()))
      return;
    Check& check = *service.add_checks();
    check.set_name(given->Text("name"));
    FillProbe(assembly, *given, check);
    check.set_port(given->Text("port"));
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

uint32_t ModeOf(const Assembly& assembly, const Setting& given) {
  const std::string perms = given.Text("perms", "644");
  uint32_t mode = 0;
  for (const char digit : perms) {
    mode = mode * 8 + (digit - '0');
    if (digit >= '0' && digit <= '7' && mode <= 07777) continue;
    assembly.Refuse(
        given.Block("perms"),
        "perms takes an octal number such as \"644\", not " + Quoted(perms));
    break;
  }
  return mode;
}

// Returns the normalized destination, or `written` if it cannot be normalized.
std::string DestinationOf(const std::string& written) {
  const std::string path = PathInTask(written);
  return path.empty() || PathInTask(path) != path ? written : path;
}

void FillChange(const Assembly& assembly, const Setting& given,
                Template& file) {
  const std::string mode = given.Text("change_mode");
  if (mode == "signal") {
    file.set_change_mode(CHANGE_MODE_SIGNAL);
    file.set_change_signal(
        absl::AsciiStrToUpper(given.Text("change_signal", "SIGHUP")));
    return;
  }
  if (mode == "noop") file.set_change_mode(CHANGE_MODE_NOOP);
  if (const Setting& signal = given.Block("change_signal"); !signal.IsEmpty()) {
    assembly.Warn(signal,
                  "change_signal has no effect without change_mode \"signal\"");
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
    service.set_port(given->Text("port"));
    service.set_address(given->Text("address"));
    CopyTexts(given->Block("tags"), service.mutable_tags());
    CopyTexts(given->Block("canary_tags"), service.mutable_canary_tags());
    AddChecks(assembly, *given, service);
    NameChecks(service);
  }
}

void AddTemplates(const Assembly& assembly, const Setting& owner,
                  Repeated<Template>* templates) {
  for (const Setting* given : owner.All("template")) {
    Template& file = *templates->Add();
    file.set_text(given->Text("data"));
    file.set_destination(DestinationOf(given->Text("destination")));
    file.set_is_env(given->Block("env").number != 0);
    FillChange(assembly, *given, file);
    file.set_mode(ModeOf(assembly, *given));
    file.set_splay_ns(Layers{given}.Number("splay", 5 * kSecond));
  }
}

}  // namespace jaco::jobs::file
