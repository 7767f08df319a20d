#include "jaco/compose/loader/files.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/compose/loader/env_file.h"
#include "jaco/compose/loader/merge.h"
#include "jaco/compose/loader/normalize.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

// The files or services that are being loaded, the outermost first.
using Chain = std::vector<std::string>;

// Appends `link` to `chain`. Reports a cycle or an excessive length at `key`
// instead, and returns false.
bool Enter(const Document& document, const Value& key, const std::string& link,
           const std::string& shown, Chain& chain) {
  if (std::ranges::count(chain, link) > 0) {
    document.Refuse(key.line, key.name, " forms a cycle through ",
                    Quoted(shown));
  } else if (chain.size() > kChainMax) {
    document.Refuse(key.line, key.name, " is nested more than ", kChainMax,
                    " deep");
  } else {
    chain.push_back(link);
    return true;
  }
  return false;
}

std::vector<Value> LoadLocal(const Document& document, const std::string& path,
                             const Value& key) {
  if (!IsRemote(path)) return document.reading().LoadYaml(path, &key);
  document.Refuse(key.line, key.name,
                  " of a remote file is not supported: download the file and "
                  "give its path");
  return {};
}

// Resolves `extends` for the services of one YAML document.
class Extender {
 public:
  // The arguments must outlive the object.
  Extender(const Scope& scope, absl::Span<const Value> services)
      : scope_(scope), own_(ByName(services)) {}

  // Returns `service` merged into its base. `path` is the service's file, or
  // empty for the document itself.
  Value Extended(Value service, const std::string& path) {
    const Value extends = Extract(service, "extends");
    if (extends.items.empty()) return service;
    const std::string file = TextAt(extends, "file");
    const std::string link =
        absl::StrCat(AbsolutePath(reading(), path), "\n", service.name);
    if (!Enter(scope_.document, extends, link, service.name, chain_))
      return service;
    const std::string& origin = file.empty() ? path : file;
    Value base = Extended(BaseOf(extends, origin), origin);
    chain_.pop_back();
    ApplyTags(base);
    Merge(reading(), ServiceType(), Become(service, Value::kObject), base);
    service.items = std::move(base.items);
    return service;
  }

 private:
  using Index = std::map<std::string, const Value*>;
  struct OtherFile {
    std::vector<Value> roots;
    // Not yet normalized, because only the extended services must be valid.
    Index services;
  };

  Reading& reading() const { return scope_.document.reading(); }

  const Index& ServicesIn(const std::string& path, const Value& extends) {
    if (path.empty()) return own_;
    const auto [found, added] = others_.try_emplace(path);
    OtherFile& other = found->second;
    if (!added) return other.services;
    other.roots = LoadLocal(scope_.document, path, extends);
    for (const Value& root : other.roots) {
      for (const Value& service : ItemsAt(root, "services"))
        other.services[service.name] = &service;
    }
    return other.services;
  }

  Value BaseOf(const Value& extends, const std::string& path) {
    const Index& services = ServicesIn(path, extends);
    const std::string name = TextAt(extends, "service");
    if (!services.contains(name)) {
      if (!services.empty() || reading().ok()) {
        scope_.document.Refuse(extends.line, "extends: there is no service ",
                               Quoted(name), " in ",
                               path.empty() ? "this file" : Quoted(path));
      }
      return {};
    }
    if (reading().aborted() || !reading().Spend(BytesOf(*services.at(name))))
      return {};
    Value base = *services.at(name);
    if (!path.empty()) {
      Normalize({scope_.document, scope_.variables, DirectoryOf(path)},
                ServiceType(), "service " + Quoted(name), base);
    }
    return base;
  }

  const Scope& scope_;
  const Index own_;
  std::map<std::string, OtherFile> others_;
  Chain chain_ = {""};  // The first link stands for the document.
};

void ApplyExtends(const Scope& scope, Value& services) {
  const std::vector<Value> given = std::exchange(services.items, {});
  Extender extender(scope, given);
  for (const Value& service : given)
    services.items.push_back(extender.Extended(service, ""));
}

void InheritVariables(const Scope& scope, absl::Span<Value> pairs) {
  for (Value& pair : pairs) {
    const auto found = scope.variables.find(pair.name);
    if (pair.kind == Value::kNull && found != scope.variables.end() &&
        scope.document.reading().Spend(found->second.size())) {
      pair = MakeText(pair.line, found->second, pair.name);
    }
  }
}

// Fills in the defaults that depend on the project's directory and variables.
void CloseScope(const Scope& scope, Value& project) {
  Reading& reading = scope.document.reading();
  ApplyTags(project);
  for (Value& service : ItemsAt(project, "services")) {
    InheritVariables(scope, ItemsAt(service, "environment"));
    Value* build = Find(service, "build");
    if (build == nullptr || !reading.Spend(scope.directory.size())) continue;
    SetDefault(*build, "context", AbsolutePath(reading, scope.directory));
    InheritVariables(scope, ItemsAt(*build, "args"));
  }
}

void AddDocument(const Scope& scope, Value root, Chain& chain, Value& project);

Environment IncludedVariables(const Scope& outer, const Value& entry,
                              const std::string& directory) {
  Reading& reading = outer.document.reading();
  for (const auto& [name, value] : outer.variables)
    reading.Spend(name.size() + value.size());
  std::vector<std::string> paths;
  for (const Value& path : ItemsAt(entry, "env_file"))
    paths.push_back(path.text);
  return LoadVariables(outer.document, paths, directory, outer.variables,
                       Find(entry, "env_file"));
}

// Returns the project that an entry of `include` names.
Value Included(const Scope& outer, const Value& entry, Chain& chain) {
  const Document& document = outer.document;
  Value project{.kind = Value::kObject, .line = entry.line};
  const absl::Span<const Value> paths = ItemsAt(entry, "path");
  if (paths.empty() || document.reading().aborted()) return project;
  std::string directory = TextAt(entry, "project_directory");
  if (directory.empty()) directory = DirectoryOf(paths[0].text);
  const Environment variables = IncludedVariables(outer, entry, directory);
  const Scope scope{document, variables, directory};
  for (const Value& path : paths) {
    const Value key = MakeText(path.line, "", "include");
    if (!Enter(document, key, AbsolutePath(document.reading(), path.text),
               path.text, chain))
      continue;
    for (Value& root : LoadLocal(document, path.text, key))
      AddDocument(scope, std::move(root), chain, project);
    chain.pop_back();
  }
  CloseScope(scope, project);
  return project;
}

// Returns the merged projects that the entries of `include` name.
Value AllIncluded(const Scope& scope, const Value& include, Chain& chain) {
  Value all{.kind = Value::kObject};
  std::map<std::string, std::string> seen;
  for (const Value& entry : include.items) {
    Value project = Included(scope, entry, chain);
    for (const Value& service : ItemsAt(project, "services")) {
      const std::string json = ToJson(service);
      if (seen.emplace(service.name, json).first->second == json) continue;
      scope.document.Warn(service.line,
                          "another included file also defines the service ",
                          Quoted(service.name), "; the definitions are merged");
    }
    Merge(scope.document.reading(), ProjectType(), std::move(project), all);
  }
  return all;
}

void AddDocument(const Scope& scope, Value root, Chain& chain, Value& project) {
  Reading& reading = scope.document.reading();
  Extract(root, "name");
  Extract(root, "version");
  Normalize(scope, ProjectType(), "the file", root);
  Value whole = AllIncluded(scope, Extract(root, "include"), chain);
  Merge(reading, ProjectType(), std::move(root), whole);
  if (Value* services = Find(whole, "services")) ApplyExtends(scope, *services);
  Merge(reading, ProjectType(), std::move(whole), project);
}

}  // namespace

Value LoadFiles(const Scope& scope, const std::vector<std::string>& paths) {
  Reading& reading = scope.document.reading();
  Value project{.kind = Value::kObject};
  for (const std::string& path : paths) {
    Chain chain = {AbsolutePath(reading, path)};
    for (Value& root : reading.LoadYaml(path))
      AddDocument(scope, std::move(root), chain, project);
  }
  CloseScope(scope, project);
  return project;
}

}  // namespace jaco::compose
