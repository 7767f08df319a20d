#include "jaco/compose/loader/project.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/types/span.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/compose/loader/env_file.h"
#include "jaco/compose/loader/files.h"
#include "jaco/compose/loader/interpolation.h"
#include "jaco/compose/loader/references.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

using Names = std::vector<std::string>;

// Both lists are in Docker Compose's order of preference.
constexpr const char* kUsualNames[] = {
    "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"};
constexpr const char* kOverrideNames[] = {
    "compose.override.yml", "compose.override.yaml",
    "docker-compose.override.yml", "docker-compose.override.yaml"};

std::string Setting(const Environment& variables, const char* name) {
  return variables.contains(name) ? variables.at(name) : "";
}

Names SplitSetting(const Environment& variables, const char* name,
                   const std::string& separator) {
  Names parts = absl::StrSplit(Setting(variables, name), separator,
                               absl::SkipWhitespace());
  for (std::string& part : parts) absl::StripAsciiWhitespace(&part);
  return parts;
}

// Returns the path of the first of `names` that exists, or an empty string.
std::string FirstExisting(const Document& document,
                          const std::string& directory,
                          absl::Span<const char* const> names) {
  std::string chosen;
  for (const char* name : names) {
    const std::string path = PathIn(directory, name);
    if (!document.reading().Exists(path)) continue;
    if (chosen.empty()) {
      chosen = path;
    } else {
      document.Warn(document.reading().StartOf(path),
                    "this file is ignored in favor of ", Quoted(chosen),
                    "; use -f to choose the files");
    }
  }
  return chosen;
}

Names DefaultFiles(const Document& document, const std::string& directory,
                   const Environment& variables) {
  const std::string separator = Setting(variables, "COMPOSE_PATH_SEPARATOR");
  Names paths = SplitSetting(variables, "COMPOSE_FILE",
                             separator.empty() ? ":" : separator);
  for (std::string& path : paths) path = PathIn(directory, path);
  if (!paths.empty()) return paths;
  paths = {FirstExisting(document, directory, kUsualNames),
           FirstExisting(document, directory, kOverrideNames)};
  if (paths[0].empty()) {
    document.reading().Abort(MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("cannot find ", Quoted(PathIn(directory, kUsualNames[0])),
                     ", compose.yml, docker-compose.yml or "
                     "docker-compose.yaml; use -f to name another file")));
  }
  if (paths[1].empty()) paths.pop_back();
  return paths;
}

Environment ProjectVariables(const Document& document,
                             const ProjectOptions& options,
                             const std::string& directory,
                             const Environment& outer) {
  const Names paths = options.env_files.empty()
                          ? SplitSetting(outer, "COMPOSE_ENV_FILES", ",")
                          : options.env_files;
  bool disabled = false;
  if (paths.empty() &&
      absl::SimpleAtob(Setting(outer, "COMPOSE_DISABLE_ENV_FILE"), &disabled) &&
      disabled)
    return outer;
  return LoadVariables(document, paths, directory, outer);
}

std::string AsProjectName(const std::string& text) {
  std::string name = absl::AsciiStrToLower(text);
  std::erase_if(name, [](char c) {
    return !absl::ascii_isalnum(c) && c != '-' && c != '_';
  });
  name.erase(0, name.find_first_not_of("-_"));
  return name;
}

// Returns the last `name` in the files, or an empty string.
std::string DeclaredName(const Scope& scope, const Names& paths) {
  const Document& document = scope.document;
  std::string name;
  for (const std::string& path : paths) {
    for (const Value& root : document.reading().LoadYaml(path)) {
      const Value* given = Find(root, "name");
      if (given == nullptr || hcl::IsZero(*given)) continue;
      name = given->label == kResetTag
                 ? ""
                 : AsProjectName(Interpolate(document, given->line,
                                             document.Text(given),
                                             {&scope.variables}));
    }
  }
  return name;
}

std::string DefaultName(const Scope& scope, const Names& paths,
                        bool& is_named) {
  std::string name = Setting(scope.variables, "COMPOSE_PROJECT_NAME");
  if (name.empty()) name = DeclaredName(scope, paths);
  is_named = !name.empty();
  if (!is_named) {
    const std::string directory =
        AbsolutePath(scope.document.reading(), scope.directory);
    name = AsProjectName(directory.substr(directory.rfind('/')));
  }
  if (name.empty() || name != AsProjectName(name)) {
    scope.document.Refuse(0, "the project name ", Quoted(name),
                          " must have lowercase letters, digits, - and _, and "
                          "start with a letter or digit; use -p to set it");
  }
  return name;
}

// Removes the services that `profiles` do not enable, and returns them.
std::map<std::string, Value> ApplyProfiles(const Document& document,
                                           const Names& profiles,
                                           Value& services) {
  const std::set<std::string> active(profiles.begin(), profiles.end());
  if (active.contains("*")) return {};
  std::map<std::string, Value> inactive;
  std::set<std::string> unused = active;
  for (const Value& service : services.items) {
    bool enabled = ItemsAt(service, "profiles").empty();
    for (const Value& profile : ItemsAt(service, "profiles")) {
      enabled |= active.contains(profile.text) ||
                 (active.empty() && profile.text.empty());
      unused.erase(profile.text);
    }
    if (!enabled) inactive.emplace(service.name, service);
  }
  for (const std::string& name : unused)
    document.Warn(0, "no service has the profile ", Quoted(name));
  std::erase_if(services.items, [&](const Value& service) {
    return inactive.contains(service.name);
  });
  return inactive;
}

void CompleteBuild(const Document& document, Value& build) {
  if (Find(build, "dockerfile_inline") == nullptr) {
    SetDefault(build, "dockerfile", "Dockerfile");
  } else if (const Value* path = Find(build, "dockerfile")) {
    document.Refuse(path->line,
                    "build cannot have both dockerfile and dockerfile_inline");
  }
  if (Value* args = Find(build, "args")) {
    std::erase_if(args->items,
                  [](const Value& arg) { return arg.kind == Value::kNull; });
  }
}

void CompleteServices(const Scope& scope, bool needs_images, Value& services) {
  // After an error, an image may be missing only as a consequence.
  const bool complete = scope.document.reading().ok();
  for (Value& service : services.items) {
    InlineEnvFiles(scope, service);
    if (Value* build = Find(service, "build")) {
      CompleteBuild(scope.document, *build);
    } else if (needs_images && complete && TextAt(service, "image").empty() &&
               Find(service, "provider") == nullptr) {
      scope.document.Refuse(service.line, "service ", Quoted(service.name),
                            " has no image");
    }
  }
}

void RequireUtf8(const Document& document, const Value& value) {
  if (!IsUtf8(value.name) || !IsUtf8(value.text))
    document.Refuse(value.line, "a key or value is not valid UTF-8");
  for (const Value& item : value.items) RequireUtf8(document, item);
}

Project Completed(const Scope& scope, const ProjectOptions& options,
                  Value project) {
  Names profiles = options.profiles;
  const Document& document = scope.document;
  if (profiles.empty())
    profiles = SplitSetting(scope.variables, "COMPOSE_PROFILES", ",");
  Value& services = MapAt(project, "services");
  for (const std::string& name : options.services) {
    const Value* named = Find(services, name);
    if (named == nullptr) continue;
    for (const Value& profile : ItemsAt(*named, "profiles"))
      profiles.push_back(profile.text);
  }
  auto inactive = ApplyProfiles(document, profiles, services);
  CompleteServices(scope, options.needs_images, services);
  ResolveDependencies(document, inactive, project);
  Value unused = ResolveResources(document, project);
  RequireUtf8(document, unused);
  RequireUtf8(document, project);
  return {.root = std::move(project),
          .inactive = std::move(inactive),
          .directory = AbsolutePath(document.reading(), scope.directory),
          .variables = scope.variables,
          .unused_networks = std::move(unused)};
}

}  // namespace

std::string FindDirectory(const Document& document,
                          const ProjectOptions& options,
                          const Environment& outer) {
  if (!options.directory.empty()) return options.directory;
  if (!options.files.empty()) return DirectoryOf(options.files[0]);
  if (!Setting(ProjectVariables(document, options, "", outer), "COMPOSE_FILE")
           .empty())
    return "";
  for (std::string directory;; directory += "../") {
    const std::string path = FirstExisting(document, directory, kUsualNames);
    if (!path.empty()) {
      if (!directory.empty())
        document.Warn(0, "using ", Quoted(path), " from a parent directory");
      return directory;
    }
    if (AbsolutePath(document.reading(), directory) == "/") return "";
  }
}

Project LoadProject(const Document& document, const ProjectOptions& options,
                    const std::string& directory, const Environment& outer) {
  Environment variables = outer;
  Names paths = options.files;
  if (paths.empty()) {
    variables = ProjectVariables(document, options, directory, outer);
    paths = DefaultFiles(document, directory, variables);
  }
  const Scope scope{
      document, variables,
      options.directory.empty() ? DirectoryOf(paths[0]) : options.directory};
  if (!options.files.empty() || scope.directory != directory)
    variables = ProjectVariables(document, options, scope.directory, variables);
  bool is_named = true;
  const std::string name =
      options.name.empty() ? DefaultName(scope, paths, is_named) : options.name;
  if (Setting(variables, "COMPOSE_PROJECT_NAME").empty())
    variables["COMPOSE_PROJECT_NAME"] = name;
  Value project = LoadFiles(scope, paths);
  project.line = document.reading().StartOf(paths[0]);
  SetDefault(project, "name", name);
  if (document.reading().aborted()) return {};
  Project completed = Completed(scope, options, std::move(project));
  completed.is_named = is_named;
  return completed;
}

}  // namespace jaco::compose
