// Validates services, checks, templates and payload files.

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/validation_context.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs {
namespace {

constexpr uint32_t kFileModeMax = 0777;
constexpr Duration kCheckIntervalMin = Milliseconds(100);
constexpr Duration kCheckTimeoutMax = Seconds(300);

bool HasPort(const Group& group, const std::string& port) {
  return PortOf(port, group.ports()) != 0 || HasPortLabel(group, port);
}

bool IsWord(absl::string_view text) {
  return !HasControl(text) && !absl::StrContains(text, ' ');
}

void CheckRequest(const Check& check, ValidationContext& in) {
  in.Want(absl::StartsWith(check.path(), "/") && IsWord(check.path()),
          "an http check needs a path that begins with / and has no space");
  in.CheckWord("the method", check.method());
  CheckHeaders(check.headers(), in);
}

void CheckOne(const Group& group, const Service& service, const Check& check,
              ValidationContext& in) {
  in.CheckName("its name", check.name());
  in.CheckWord("tls_server_name", check.tls_server_name());
  in.CheckName("grpc_service", check.grpc_service());
  in.CheckChoice("address_mode", check.address_mode(), "auto, alloc, driver");
  in.CheckTime("interval", check.interval_ns());
  in.CheckTime("timeout", check.timeout_ns(), kCheckTimeoutMax);
  in.CheckTime("grace", check.restart_grace_ns());
  in.Want(std::min(check.interval_ns(), check.timeout_ns()) >=
              kCheckIntervalMin.nanoseconds(),
          "interval and timeout must be at least 100ms");
  in.Want(check.task().empty() || FindTask(group, check.task()) != nullptr,
          "there is no task \"", check.task(), "\"");
  in.CheckTime("start_interval", check.start_interval_ns());
  in.Want(check.start_interval_ns() == 0 ||
              check.start_interval_ns() >= kCheckIntervalMin.nanoseconds(),
          "start_interval must be at least 100ms");
  in.CheckTime("start_period", check.start_period_ns());
  in.Want(
      !check.from_image() || (check.type() == CHECK_TYPE_SCRIPT &&
                              check.command().empty() && check.args().empty()),
      "from_image needs a script check without a command");
  if (check.type() == CHECK_TYPE_SCRIPT) {
    in.Want(!check.command().empty() || check.from_image(),
            "a script check needs a command");
    return in.CheckCommand(check);
  }
  in.Want(HasPort(group, check.port().empty() ? service.port() : check.port()),
          "the check needs a port label from the group's network, or a port "
          "number");
  if (check.type() == CHECK_TYPE_HTTP) CheckRequest(check, in);
}

// Returns `name` with a letter in place of each variable.
std::string WithoutVariables(absl::string_view name) {
  std::string result;
  for (;;) {
    const size_t open = name.find("${");
    const size_t close = name.find('}', open);
    if (close == name.npos) return absl::StrCat(result, name);
    absl::StrAppend(&result, name.substr(0, open), "x");
    name.remove_prefix(close + 1);
  }
}

void CheckServiceMeta(const Pairs& meta, ValidationContext& in) {
  in.CheckPairs("meta", meta);
  size_t bytes = 0;
  for (const Pair& pair : meta) bytes += pair.ByteSizeLong();
  in.Want(bytes <= kServiceMetaBytesMax, "meta is larger than ",
          kServiceMetaBytesMax, " bytes");
}

void CheckService(const Group& group, const Service& service,
                  ValidationContext& in) {
  const std::string outer = in.place;
  const std::string own = absl::StrCat(outer, "Service ", service.name());
  in.place = own + ": ";
  in.Want(IsServiceName(WithoutVariables(service.name())) &&
              !HasControl(service.name()),
          "the name must be 1 to 63 letters, digits and dashes, and must not "
          "start or end with a dash");
  in.Want(service.task().empty() || FindTask(group, service.task()) != nullptr,
          "there is no task \"", service.task(), "\"");
  in.Want(service.port().empty() || HasPort(group, service.port()),
          "the group's network has no port \"", service.port(), "\"");
  in.CheckName("address", service.address());
  in.CheckChoice("address_mode", service.address_mode(), "host, alloc, driver");
  CheckServiceMeta(service.meta(), in);
  CheckServiceMeta(service.canary_meta(), in);
  std::set<absl::string_view> names;
  for (const Check& check : service.checks()) {
    in.place = absl::StrCat(own, ", check ", check.name(), ": ");
    in.Want(names.insert(check.name()).second, "the name is used twice");
    CheckOne(group, service, check, in);
  }
  in.place = outer;
}

// The agent substitutes any remaining variables and checks the path again.
std::string TemplatePath(const Template& one) {
  const std::string path = PathInTask(one.destination());
  return path.empty() ? one.destination() : path;
}

void CheckTemplateOptions(const Template& one, const std::string& what,
                          ValidationContext& in) {
  in.Want(one.source().empty() || StaysInAllocation(one.source()), what,
          "the source must be a file inside the task's directory");
  in.Want(one.source().empty() || one.text().empty(), what,
          "set either data or source, not both");
  in.CheckTime("wait min", one.wait_min_ns());
  in.CheckTime("wait max", one.wait_max_ns());
  in.Want(one.wait_min_ns() <= one.wait_max_ns(), what,
          "wait min is greater than max");
  if (one.change_mode() != CHANGE_MODE_SCRIPT) return;
  in.Want(!one.change_script().command().empty(), what,
          "change_mode script needs a change_script with a command");
  in.CheckCommand(one.change_script());
  in.CheckTime("change_script timeout", one.change_script().timeout_ns());
}

void CheckTemplate(const Template& one, ValidationContext& in) {
  const std::string what = absl::StrCat("Template ", one.destination(), ": ");
  const std::string error = ValidateTemplate(one);
  in.Want(error.empty(), what, error);
  in.Want(StaysInAllocation(TemplatePath(one)), what,
          "the destination must be a file inside the task's directory, such as "
          "local/app.conf");
  in.Want(one.mode() <= kFileModeMax, what, "perms must be at most 0777");
  in.CheckTime("splay", one.splay_ns());
  CheckTemplateOptions(one, what, in);
  in.Want(one.is_env() || !one.is_hidden(), what, "hidden needs env = true");
  if (one.change_mode() != CHANGE_MODE_SIGNAL) return;
  in.Want(IsSignal(one.change_signal()), what, "change_signal is not one of ",
          kSignals);
  in.Want(!one.is_env(), what, "a signal cannot change the environment");
}

// Detects restart loops. A restarting task drops out of its services, which
// restarts the tasks whose templates watch those services. These dependencies
// must not form a cycle.
class Feedback {
 public:
  void Add(const Group& group, const Task& task) {
    Watcher watcher{&group};
    for (const Template& one : task.templates()) {
      if (one.change_mode() != CHANGE_MODE_RESTART || one.once()) continue;
      for (const std::string& query : HealthWatchedBy(one)) {
        watcher.queries.emplace(query, &one);
      }
    }
    if (watcher.queries.empty()) return;
    Watcher* added = &watchers_.emplace_back(std::move(watcher));
    for (const Service& own : group.services()) {
      if (!own.task().empty() && own.task() != task.name()) continue;
      providers_[own.name()].push_back(added);
      for (const std::string& tag : own.tags()) {
        providers_[absl::StrCat(tag, ".", own.name())].push_back(added);
      }
    }
  }

  void Check(ValidationContext& in) {
    for (Watcher& watcher : watchers_) Follow(watcher, in);
  }

 private:
  struct Watcher {
    const Group* group;
    std::map<std::string, const Template*> queries = {};
    bool seen = false;
    bool on_path = false;
  };

  void Follow(Watcher& watcher, ValidationContext& in) {
    if (std::exchange(watcher.seen, true)) return;
    watcher.on_path = true;
    for (const auto& [query, one] : watcher.queries) {
      bool comes_round = false;
      for (Watcher* provider : providers_[query]) {
        comes_round |= provider->on_path;
        Follow(*provider, in);
      }
      in.Want(
          !comes_round, "Template ", one->destination(), " of group ",
          watcher.group->name(),
          " would restart forever, because each restart changes the service ",
          query, ": query it as \"", query,
          "|any\", or choose another change_mode");
    }
    watcher.on_path = false;
  }

  std::deque<Watcher> watchers_;
  // Maps a service query to the tasks that provide a matching service.
  std::map<std::string, std::vector<Watcher*>> providers_;
};

}  // namespace

bool StaysWithin(absl::string_view path) {
  if (path.size() > ValidationContext::kPathBytesMax || HasControl(path)) {
    return false;
  }
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part.empty() || part == "..") return false;
  }
  return !absl::EndsWith(path, ".");
}

bool StaysInAllocation(absl::string_view path) {
  return StaysWithin(absl::StripPrefix(path, "../alloc/"));
}

bool HasPortLabel(const Group& group, absl::string_view label) {
  return std::any_of(
      group.ports().begin(), group.ports().end(),
      [label](const Port& port) { return port.label() == label; });
}

void CheckHeaders(const Pairs& headers, ValidationContext& inspection) {
  for (const Pair& header : headers) {
    inspection.Want(
        !header.key().empty() && IsWord(header.key()) &&
            !HasControl(header.value()),
        "a header has an invalid name or contains a control character");
  }
}

void CheckFeedback(const Job& job, ValidationContext& inspection) {
  Feedback feedback;
  for (const Group& group : job.groups()) {
    for (const Task& task : group.tasks()) feedback.Add(group, task);
  }
  feedback.Check(inspection);
}

void CheckServices(const Group& group, ValidationContext& inspection) {
  int checks = 0;
  std::set<std::tuple<std::string, std::string, std::string>> seen;
  for (const Service& service : group.services()) {
    inspection.Want(
        seen.emplace(service.name(), service.task(), service.port()).second,
        "Service ", service.name(), " is duplicate");
    CheckService(group, service, inspection);
    checks += service.checks_size();
  }
  inspection.Want(group.services_size() <= kServicesMax, "More than ",
                  kServicesMax, " services");
  inspection.Want(checks <= kChecksMax, "More than ", kChecksMax, " checks");
  inspection.Want(InputsOf(group).size() <= kInputsMax,
                  "Templates name more than ", kInputsMax,
                  " keys and services");
}

void CheckFiles(const Task& task, ValidationContext& inspection) {
  inspection.Want(task.templates_size() <= kTemplatesMax, "More than ",
                  kTemplatesMax, " templates");
  for (const std::string& query : ServicesInVariables(task)) {
    inspection.Want(
        IsServiceName(ServiceQuery(query).name), "${service.", query,
        "}: a service name may only contain letters, digits and dashes");
  }
  std::set<std::string> paths;
  for (const Template& one : task.templates()) {
    CheckTemplate(one, inspection);
    inspection.Want(paths.insert(TemplatePath(one)).second,
                    "Two templates have the destination ", one.destination());
  }
  inspection.Want(
      task.payload_file().empty() || StaysWithin(task.payload_file()),
      "The dispatch_payload file must be inside local/");
}

}  // namespace jaco::jobs
