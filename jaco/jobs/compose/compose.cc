#include "jaco/jobs/compose/compose.h"

#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/error.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/jobs/compose/document.h"
#include "jaco/jobs/compose/interpolation.h"
#include "jaco/jobs/compose/overlay.h"
#include "jaco/jobs/compose/service.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs::compose {
namespace {

constexpr Refused kRefusedAtTop[] = {
    {"volumes",
     "tasks only have the directories /local and /alloc, which are deleted "
     "with the allocation"},
    {"networks", "tasks share the network of their node"},
    {"configs secrets", "use environment or env_file, or a job with templates"},
    {"include models", ""},
};

// Returns a job with one group, one task and all defaults.
Job UsualJob() { return ReadJobFile("", "task: {t: {driver: exec}}")->job; }

bool IsMissing(const absl::Status& status) {
  return !status.ok() && CodeOf(status) == ErrorCode::kNotFound;
}

absl::StatusOr<Value> LoadYaml(Reading& reading, const std::string& path) {
  const absl::StatusOr<std::string> text = reading.Load(path);
  if (!text.ok()) return text.status();
  file::Source source(path, *text);
  Value root = file::ReadYaml(source);
  if (!source.ok()) return source.status();
  return root;
}

constexpr const char* kUsualNames[] = {
    "compose.yml", "compose.yaml", "docker-compose.yml", "docker-compose.yaml"};
constexpr const char* kOverrideNames[] = {
    "compose.override.yml", "compose.override.yaml",
    "docker-compose.override.yml", "docker-compose.override.yaml"};

// Reports other files next to `chosen` that Docker Compose might read.
void NoteRivals(const Document& overlay, const std::string& chosen) {
  Reading& reading = overlay.reading();
  for (const char* name : kUsualNames) {
    const std::string path = overlay.Beside(name);
    if (path == chosen || IsMissing(reading.Load(path).status())) continue;
    Document(&reading, path, nullptr)
        .Warn(0, "this file is ignored in favor of ", Quoted(chosen),
              "; use --compose to choose the file");
  }
  for (const char* name : kOverrideNames) {
    const std::string path = overlay.Beside(name);
    if (IsMissing(reading.Load(path).status())) continue;
    Document(&reading, path, nullptr)
        .Refuse(0, "override files are not merged: move its keys into ",
                Quoted(chosen),
                ", or pass that file to --compose to ignore the override");
  }
}

// Loads the compose file. If `path` is empty, sets it to the first standard
// file name that exists.
absl::StatusOr<Value> LoadCompose(const Document& overlay, std::string& path) {
  if (!path.empty()) return LoadYaml(overlay.reading(), path);
  for (const char* name : kUsualNames) {
    path = overlay.Beside(name);
    absl::StatusOr<Value> root = LoadYaml(overlay.reading(), path);
    if (root.ok()) NoteRivals(overlay, path);
    if (!IsMissing(root.status())) return root;
  }
  return MakeError(
      ErrorCode::kNotFound,
      absl::StrCat("cannot find ", Quoted(overlay.Beside("compose.yml")),
                   ", compose.yaml or docker-compose.yml; use --compose to "
                   "name another file"));
}

// Returns true if `root` looks like a compose file. Its `services` is a map,
// whereas an overlay's is a list.
bool IsComposeFile(const Value& root) {
  bool has_services = false;
  for (const Value& item : root.items) {
    if (item.name == "deployment") return false;
    has_services |= item.name == "services" && item.kind == Value::kObject;
  }
  return has_services;
}

absl::StatusOr<Value> LoadOverlay(const Document& document,
                                  const std::string& path) {
  constexpr absl::string_view kEnough =
      "a jaco.yaml with the one line `deployment: NAME` is enough";
  absl::StatusOr<Value> root = LoadYaml(document.reading(), path);
  if (IsMissing(root.status())) {
    return MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("cannot find the overlay ", Quoted(path),
                     "; create it next to the compose file: ", kEnough));
  }
  if (!root.ok() || !IsComposeFile(*root)) return root;
  document.Refuse(0,
                  "this is a compose file, not an overlay; pass it to "
                  "--compose and create an overlay next to it: ",
                  kEnough);
  return document.reading().Verdict();
}

// Rewrites ${service.NAME} to refer to this job's own service, if the job has a
// service with that name.
void KeepServicesApart(Job& job) {
  std::map<std::string, std::string> tagged;
  for (const Group& group : job.groups()) {
    const std::string& found_by = group.services(0).name();
    for (const std::string& name : {group.name(), found_by}) {
      for (const char* end : {"}", "|any}", "|passing}"}) {
        tagged[absl::StrCat("${service.", name, end)] =
            absl::StrCat("${service.", job.id(), ".", found_by, end);
      }
    }
  }
  const auto tag = [&](std::string* text) {
    if (absl::StrContains(*text, "${service."))
      absl::StrReplaceAll(tagged, text);
  };
  for (Group& group : *job.mutable_groups()) {
    Task& task = *group.mutable_tasks(0);
    tag(task.mutable_command());
    for (std::string& word : *task.mutable_args()) tag(&word);
    for (Pair& pair : *task.mutable_env()) tag(pair.mutable_value());
    for (Check& check : *group.mutable_services(0)->mutable_checks()) {
      for (std::string& word : *check.mutable_args()) tag(&word);
    }
  }
}

absl::Status LoadVariables(Reading& reading, const std::string& path,
                           Environment& variables) {
  const absl::StatusOr<std::string> text = reading.Load(path);
  if (text.ok())
    ReadEnvFile(Document(&reading, path, nullptr), *text, {}, variables);
  return text.status();
}

class Composition {
 public:
  // The arguments must outlive the object.
  Composition(const Document& compose, const Document& overlay_file,
              const Overlay& overlay)
      : compose_(compose), overlay_file_(overlay_file), overlay_(overlay) {}

  Job Of(const Value& root) {
    Keys keys(compose_, &root, "the file");
    // Accept and ignore these keys. Compose ignores `version` too, and the name
    // comes from the overlay.
    keys["version"];
    keys["name"];
    const std::map<std::string, const Value*> services =
        ServicesOf(root, keys["services"]);
    Job job = UsualJob();
    const Group usual = job.groups(0);
    job.clear_groups();
    job.set_id(overlay_.deployment);
    job.set_name(overlay_.deployment);
    SetValue(kComposeMeta, "true", job.mutable_meta());
    for (const auto& [name, service] : services) {
      Fill(*service, *job.add_groups() = usual);
    }
    KeepServicesApart(job);
    keys.RefuseRest(kRefusedAtTop);
    RefuseStrayOverrides(services);
    if (global_ != nullptr) job.set_type(JOB_TYPE_SYSTEM);
    if (global_ != nullptr && counted_ != nullptr) {
      compose_.Refuse(
          global_->line, "service ", Quoted(global_->name), " is global and ",
          Quoted(counted_->name),
          " is not: global services need a deployment of their own");
    }
    return job;
  }

 private:
  // Returns the services sorted by name, so that their order in the file does
  // not affect the job.
  std::map<std::string, const Value*> ServicesOf(const Value& root,
                                                 const Value* given) const {
    if (given == nullptr || given->kind != Value::kObject ||
        given->items.empty() || given->items.size() > kGroupsMax) {
      compose_.Refuse(given == nullptr ? root.line : given->line,
                      "a compose file needs the key services, with 1 to ",
                      kGroupsMax, " named services");
      return {};
    }
    std::map<std::string, const Value*> services;
    for (const Value& service : given->items) {
      if (IsName(service.name)) {
        services[service.name] = &service;
      } else {
        compose_.Refuse(service.line, "a service name must have ", kNameRule,
                        ", but got ", Quoted(service.name));
      }
    }
    return services;
  }

  void Fill(const Value& service, Group& group) {
    const bool global = FillGroup(compose_, service, group);
    group.mutable_services(0)->add_tags(overlay_.deployment);
    const auto found = overlay_.services.find(service.name);
    const Override given =
        found == overlay_.services.end() ? Override() : found->second;
    if (given.placement == "global" ||
        (global && given.placement.empty() && !given.replicas.has_value())) {
      global_ = &service;
      MakeGlobal(service, group);
    } else {
      counted_ = &service;
      Place(overlay_file_, given, group);
      const std::string* rebalance = FindValue(group.meta(), "rebalance");
      group.set_rebalance(rebalance != nullptr &&
                          absl::EqualsIgnoreCase(*rebalance, "true"));
    }
  }

  void MakeGlobal(const Value& service, Group& group) const {
    if (group.update().auto_revert() || !group.reschedule().unlimited()) {
      compose_.Refuse(service.line, "service ", Quoted(service.name),
                      " is global, and so cannot have ",
                      group.update().auto_revert() ? "failure_action: rollback"
                                                   : "a limit on restarts");
    }
    group.set_count(1);
    group.clear_migrate();
    group.mutable_update()->clear_healthy_deadline_ns();
    group.mutable_update()->clear_progress_deadline_ns();
  }

  void RefuseStrayOverrides(
      const std::map<std::string, const Value*>& services) const {
    std::vector<std::string> names;
    names.reserve(services.size());
    for (const auto& [name, service] : services) names.push_back(name);
    for (const auto& [name, given] : overlay_.services) {
      if (services.empty() || services.contains(name)) continue;
      overlay_file_.Refuse(given.line, "the compose file has no service ",
                           Quoted(name),
                           overlay_.services.size() > kGroupsMax
                               ? ""
                               : file::DidYouMean(name, names));
    }
  }

  const Document& compose_;
  const Document& overlay_file_;
  const Overlay& overlay_;
  // The last global service and the last replicated service seen.
  const Value* global_ = nullptr;
  const Value* counted_ = nullptr;
};

absl::StatusOr<ComposedJob> Compose(const ComposeFiles& files,
                                    const Document& overlay_file,
                                    const Overlay& overlay) {
  Reading& reading = overlay_file.reading();
  std::string path = files.compose;
  const absl::StatusOr<Value> root = LoadCompose(overlay_file, path);
  if (!root.ok()) return root.status();
  Environment variables;
  const Document compose(&reading, path, &variables);
  const bool named = !overlay.environment.empty();
  const absl::Status loaded = LoadVariables(
      reading,
      named ? overlay_file.Beside(overlay.environment) : compose.Beside(".env"),
      variables);
  if (!loaded.ok() && (named || !IsMissing(loaded))) return loaded;
  ComposedJob composed{
      .job = Composition(compose, overlay_file, overlay).Of(*root)};
  if (reading.Verdict().ok()) {
    for (const std::string& problem : ValidationErrorsOf(composed.job))
      compose.Refuse(0, problem);
  }
  if (const absl::Status verdict = reading.Verdict(); !verdict.ok())
    return verdict;
  composed.warnings = reading.warnings();
  for (const auto& [name, given] : overlay.services)
    composed.hosts.insert(given.hosts.begin(), given.hosts.end());
  return composed;
}

}  // namespace

}  // namespace jaco::jobs::compose

namespace jaco::jobs {

absl::StatusOr<ComposedJob> ReadCompose(const ComposeFiles& files) {
  compose::Reading reading(&files);
  const compose::Document document(&reading, files.overlay, nullptr);
  if (files.overlay.empty()) return compose::Compose(files, document, {});
  const absl::StatusOr<file::Value> root =
      compose::LoadOverlay(document, files.overlay);
  if (!root.ok()) return root.status();
  return compose::Compose(files, document, compose::OverlayOf(document, *root));
}

}  // namespace jaco::jobs
