#include "jaco/compose/compose.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/compose/loader/project.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/overlay.h"
#include "jaco/compose/translation.h"

namespace jaco::compose {
namespace {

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

void RefuseJobFiles(const Document& document, const ComposeFiles& files) {
  std::vector<std::string> paths = files.project.files;
  paths.push_back(files.overlay);
  for (const std::string& path : paths) {
    if (!path.ends_with(".nomad") && !path.ends_with(".hcl") &&
        !path.ends_with(".nomad.json"))
      continue;
    return document.reading().Abort(MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat(Quoted(path),
                     " is a job file, not a compose file or an overlay; "
                     "deploy it with `jaco job run`, or check it with `jaco "
                     "job validate`")));
  }
}

Overlay LoadOverlay(const Document& document, const std::string& path) {
  Reading& reading = document.reading();
  const std::vector<Value> roots = reading.LoadYaml(path);
  if (roots.empty()) return OverlayOf(document, {});
  if (roots.size() > 1)
    document.Refuse(roots[1].line,
                    "an overlay can have only one YAML document");
  if (!IsComposeFile(roots[0])) return OverlayOf(document, roots[0]);
  document.Refuse(reading.StartOf(path),
                  "this is a compose file, not an overlay; pass it to -f (an "
                  "overlay's services are a list)");
  reading.Abort(reading.Verdict());
  return {};
}

// Returns the directory of the overlay and of the default compose files.
std::string HomeOf(const Document& document, const ComposeFiles& files) {
  const ProjectOptions& options = files.project;
  if (options.directory.empty() && options.files.empty() &&
      (!files.overlay.empty() || document.reading().Exists(kUsualOverlay))) {
    return DirectoryOf(files.overlay);
  }
  return FindDirectory(document, options, files.workstation.environment);
}

void OverrideReplicas(const Document& document, const ComposeFiles& files,
                      Overlay& overlay) {
  for (const auto& [name, count] : files.replicas) {
    Override& entry = overlay.services[name];
    if (entry.placement == "global" || !entry.schedule.empty())
      document.Refuse(entry.line, "cannot scale service ", Quoted(name),
                      ", because it is global or has a schedule");
    entry.replicas = count;
  }
}

std::pair<Project, Overlay> LoadAll(const Document& document,
                                    const ComposeFiles& files) {
  RefuseJobFiles(document, files);
  if (document.reading().aborted()) return {};
  const std::string directory = HomeOf(document, files);
  const std::string path =
      files.overlay.empty() ? PathIn(directory, kUsualOverlay) : files.overlay;
  Overlay overlay;
  if (files.standalone) {
    overlay = {.deployment = "compose", .shell_environment = false};
  } else if (!files.overlay.empty() || document.reading().Exists(path)) {
    overlay = LoadOverlay(document, path);
  } else if (const std::string other = PathIn(directory, "jaco.yml");
             document.reading().Exists(other)) {
    document.Warn(document.reading().StartOf(other),
                  "this file is not read; rename it to jaco.yaml");
  }
  OverrideReplicas(document, files, overlay);
  ProjectOptions options = files.project;
  Environment outer;
  if (overlay.shell_environment) outer = files.workstation.environment;
  if (options.name.empty()) {
    options.name = overlay.deployment;
  } else {
    outer["COMPOSE_PROJECT_NAME"] = options.name;
  }
  if (options.env_files.empty() && !overlay.environment.empty())
    options.env_files = {PathIn(DirectoryOf(path), overlay.environment)};
  return {LoadProject(document, options, directory, outer), std::move(overlay)};
}

// Returns the profiles of a project that has no service unless one is chosen.
std::set<std::string> ProfilesToChoose(ComposeFiles files) {
  Reading reading(&files.workstation);
  const Document document(&reading);
  const Project active = LoadAll(document, files).first;
  if (!files.project.profiles.empty() ||
      !ItemsAt(active.root, "services").empty())
    return {};
  files.project.profiles = {"*"};
  const Project all = LoadAll(document, files).first;
  std::set<std::string> profiles;
  for (const Value& service : ItemsAt(all.root, "services")) {
    for (const Value& one : ItemsAt(service, "profiles"))
      profiles.insert(one.text);
  }
  return profiles;
}

}  // namespace
}  // namespace jaco::compose

namespace jaco::compose {

absl::StatusOr<ComposedJob> ReadCompose(const ComposeFiles& files) {
  Reading reading(&files.workstation);
  const Document document(&reading);
  const auto [project, overlay] = LoadAll(document, files);
  if (reading.aborted()) return reading.Verdict();
  ComposedJob composed = JobOf(document, project, overlay, files);
  if (!reading.ok()) return reading.Verdict();
  composed.directory = project.directory;
  for (const auto& [name, service] : project.inactive)
    composed.inactive.insert(name);
  composed.is_named = project.is_named;
  composed.sources = reading.yaml_files();
  composed.warnings = reading.warnings();
  for (const auto& [name, given] : overlay.services) {
    if (!project.inactive.contains(name))
      composed.hosts.insert(given.hosts.begin(), given.hosts.end());
  }
  return composed;
}

absl::StatusOr<ComposedJob> CheckCompose(ComposeFiles files) {
  // A pipe can be read only once.
  std::map<std::string, absl::StatusOr<std::string>> texts;
  files.workstation.read =
      [&texts, read = files.workstation.read](const std::string& path) {
        if (!texts.contains(path)) texts[path] = read(path);
        return texts[path];
      };
  absl::StatusOr<ComposedJob> composed = ReadCompose(files);
  if (composed.ok()) return composed;
  const std::set<std::string> profiles = ProfilesToChoose(files);
  if (profiles.empty()) return composed;
  files.project.profiles = {"*"};
  composed = ReadCompose(files);
  if (!composed.ok()) {
    // Profiles can be alternatives that publish the same ports.
    std::set<std::string> warnings;
    for (const std::string& profile : profiles) {
      files.project.profiles = {profile};
      composed = ReadCompose(files);
      if (!composed.ok()) return composed;
      warnings.insert(composed->warnings.begin(), composed->warnings.end());
    }
    composed->warnings.assign(warnings.begin(), warnings.end());
  }
  composed->warnings.push_back(
      "every service has a profile, so all profiles were checked; `jaco apply` "
      "needs --profile with some of: " +
      absl::StrJoin(profiles, ", "));
  return composed;
}

absl::StatusOr<ComposeConfig> ReadComposeConfig(const ComposeFiles& files) {
  Reading reading(&files.workstation);
  const auto [project, overlay] = LoadAll(Document(&reading), files);
  if (!reading.ok()) return reading.Verdict();
  return ComposeConfig{ToJson(project.root), reading.warnings(),
                       TextAt(project.root, "name"), overlay.form};
}

}  // namespace jaco::compose
