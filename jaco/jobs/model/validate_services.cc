// Validates services, checks, templates and payload files.

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "jaco/jobs/model/template.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {
namespace {

constexpr size_t kPathBytesMax = 1024;
constexpr uint32_t kFileModeMax = 0777;
constexpr Duration kCheckIntervalMin = Milliseconds(100);
constexpr Duration kCheckTimeoutMax = Seconds(300);

bool HasPort(const Group& group, const std::string& port) {
  return PortOf(port, group.ports()) != 0 ||
         std::any_of(
             group.ports().begin(), group.ports().end(),
             [&port](const Port& known) { return known.label() == port; });
}

bool IsWord(absl::string_view text) {
  return !HasControl(text) && !absl::StrContains(text, ' ');
}

void CheckRequest(const Check& check, ValidationContext& in) {
  in.Want(absl::StartsWith(check.path(), "/") && IsWord(check.path()),
          "an http check needs a path that begins with / and has no space");
  in.Want(IsWord(check.method()),
          "the method must not contain spaces or control characters");
  for (const Pair& header : check.headers()) {
    in.Want(!header.key().empty() && IsWord(header.key()) &&
                !HasControl(header.value()),
            "a header has an invalid name or contains a control character");
  }
}

void CheckOne(const Group& group, const Service& service, const Check& check,
              ValidationContext& in) {
  in.CheckName("its name", check.name());
  in.CheckTime("interval", check.interval_ns());
  in.CheckTime("timeout", check.timeout_ns(), kCheckTimeoutMax);
  in.CheckTime("grace", check.restart_grace_ns());
  in.Want(std::min(check.interval_ns(), check.timeout_ns()) >=
              kCheckIntervalMin.nanoseconds(),
          "interval and timeout must be at least 100ms");
  in.Want(check.task().empty() || FindTask(group, check.task()) != nullptr,
          "there is no task \"", check.task(), "\"");
  if (check.type() == CHECK_TYPE_SCRIPT) {
    in.Want(!check.command().empty(), "a script check needs a command");
    in.CheckText("command", check.command());
    for (const std::string& arg : check.args()) in.CheckText("args", arg);
    return;
  }
  in.Want(HasPort(group, check.port().empty() ? service.port() : check.port()),
          "the check needs a port label from the group's network, or a port "
          "number");
  if (check.type() == CHECK_TYPE_HTTP) CheckRequest(check, in);
}

void CheckService(const Group& group, const Service& service,
                  ValidationContext& in) {
  const std::string outer = in.place;
  const std::string own = absl::StrCat(outer, "Service ", service.name());
  in.place = own + ": ";
  in.Want(IsServiceName(service.name()),
          "the name must be 1 to 63 letters, digits and dashes, and must not "
          "start or end with a dash");
  in.Want(service.task().empty() || FindTask(group, service.task()) != nullptr,
          "there is no task \"", service.task(), "\"");
  in.Want(service.port().empty() || HasPort(group, service.port()),
          "the group's network has no port \"", service.port(), "\"");
  in.CheckName("address", service.address());
  std::set<absl::string_view> names;
  for (const Check& check : service.checks()) {
    in.place = absl::StrCat(own, ", check ", check.name(), ": ");
    in.Want(names.insert(check.name()).second, "the name is used twice");
    CheckOne(group, service, check, in);
  }
  in.place = outer;
}

bool StaysWithin(absl::string_view path) {
  if (path.size() > kPathBytesMax || HasControl(path)) return false;
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part.empty() || part == "..") return false;
  }
  return !absl::EndsWith(path, ".");
}

void CheckTemplate(const Template& one, ValidationContext& in) {
  const std::string what = absl::StrCat("Template ", one.destination(), ": ");
  const std::string error = ValidateTemplate(one.text());
  in.Want(error.empty(), what, error);
  in.Want(StaysWithin(PathInTask(one.destination())), what,
          "the destination must be a file inside the task's directory, such as "
          "local/app.conf");
  in.Want(one.mode() <= kFileModeMax, what, "perms must be at most 0777");
  in.CheckTime("splay", one.splay_ns());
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
      if (one.change_mode() != CHANGE_MODE_RESTART) continue;
      for (const std::string& query : HealthWatchedBy(one.text())) {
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
    const std::string path = PathInTask(one.destination());
    inspection.Want(
        task.driver() != "exec" || path.starts_with("local/") ||
            path.starts_with("secrets/") || path.starts_with("tmp/"),
        "Template ", one.destination(),
        ": a task with the exec driver can only see local/, secrets/ and tmp/");
    inspection.Want(paths.insert(path).second,
                    "Two templates have the destination ", one.destination());
  }
  inspection.Want(
      task.payload_file().empty() || StaysWithin(task.payload_file()),
      "The dispatch_payload file must be inside local/");
}

}  // namespace jaco::jobs
