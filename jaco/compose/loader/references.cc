#include "jaco/compose/loader/references.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

// Returns the dependencies that other keys than depends_on imply.
std::vector<Value> ImpliedDependencies(const Value& service) {
  std::vector<Value> implied;
  const auto add = [&](int line, absl::string_view text, bool restart) {
    Value& one = implied.emplace_back(Value{
        .line = line, .name = std::string(text.substr(0, text.find(':')))});
    if (restart) SetDefault(one, "restart", "true", Value::kBool);
  };
  for (const Value& link : ItemsAt(service, "links"))
    add(link.line, link.text, true);
  for (const Value& key : service.items) {
    absl::string_view text = key.text;
    if (IsOneOf(key.name, "network_mode ipc pid uts") &&
        absl::ConsumePrefix(&text, "service:"))
      add(key.line, text, true);
  }
  for (const Value& from : ItemsAt(service, "volumes_from")) {
    if (!absl::StartsWith(from.text, "container:"))
      add(from.line, from.text, false);
  }
  return implied;
}

void CompleteDependencies(Value& service) {
  std::set<std::string> names;
  for (const Value& one : ItemsAt(service, "depends_on"))
    names.insert(one.name);
  for (Value& one : ImpliedDependencies(service)) {
    if (!names.insert(one.name).second) continue;
    Value& all = MapAt(service, "depends_on");
    if (all.items.empty()) all.line = one.line;
    all.items.push_back(std::move(one));
  }
  for (Value& one : ItemsAt(service, "depends_on")) {
    SetDefault(one, "condition", "service_started");
    SetDefault(one, "required", "true", Value::kBool);
  }
}

// Searches depth first, without recursion because a chain may be long.
void RefuseCycles(const Document& document,
                  std::map<std::string, const Value*> unvisited) {
  std::vector<std::pair<std::string, absl::Span<const Value>>> path;
  std::set<std::string> on_path;
  const auto visit = [&](const Value& service) {
    path.emplace_back(service.name, ItemsAt(service, "depends_on"));
    on_path.insert(service.name);
    unvisited.erase(service.name);
  };
  while (!path.empty() || !unvisited.empty()) {
    if (path.empty()) visit(*unvisited.begin()->second);
    auto& [name, rest] = path.back();
    if (rest.empty()) {
      on_path.erase(name);
      path.pop_back();
      continue;
    }
    const Value& next = rest.front();
    rest.remove_prefix(1);
    if (on_path.contains(next.name)) {
      document.Refuse(next.line, "the dependency of ", Quoted(name), " on ",
                      Quoted(next.name), " forms a cycle");
    } else if (unvisited.contains(next.name)) {
      visit(*unvisited.at(next.name));
    }
  }
}

void JoinDefaultNetwork(const Document& document, Value& service) {
  const bool has_mode = !TextAt(service, "network_mode").empty();
  if (ItemsAt(service, "networks").empty()) {
    if (!has_mode && Find(service, "provider") == nullptr)
      MapAt(MapAt(service, "networks"), "default");
  } else if (has_mode) {
    document.Refuse(MapAt(service, "networks").line,
                    "a service cannot have both networks and network_mode");
  }
}

// Returns the names in a top-level section that services use, each with a line.
std::map<std::string, int> UsesOf(const Value& project, const char* section) {
  std::map<std::string, int> uses;
  const auto add = [&](const Value& owner) {
    for (const Value& use : ItemsAt(owner, section)) {
      const std::string type = TextAt(use, "type");
      const std::string name =
          use.name.empty() ? TextAt(use, "source") : use.name;
      if (!name.empty() && (type.empty() || type == "volume"))
        uses.emplace(name, use.line);
    }
  };
  for (const Value& service : ItemsAt(project, "services")) {
    add(service);
    if (const Value* build = Find(service, "build")) add(*build);
  }
  return uses;
}

void CompleteResource(const Document& document, const std::string& project,
                      absl::string_view section, Value& resource) {
  if (section == "models" || !document.reading().Spend(project.size())) return;
  const bool external = TextAt(resource, "external") == "true";
  SetDefault(resource, "name",
             external ? resource.name : project + "_" + resource.name);
  if (external || !IsOneOf(section, "configs secrets") ||
      Find(resource, "driver") != nullptr)
    return;
  const auto sources =
      std::ranges::count_if(resource.items, [](const Value& key) {
        return IsOneOf(key.name, "content environment file");
      });
  if (sources == 1) return;
  document.Refuse(resource.line, Quoted(resource.name),
                  " needs exactly one of ",
                  section == "configs" ? "content, " : "",
                  "file, environment and external");
}

}  // namespace

void ResolveDependencies(const Document& document,
                         const std::map<std::string, Value>& inactive,
                         Value& project) {
  const auto services = ByName(ItemsAt(project, "services"));
  for (Value& service : ItemsAt(project, "services")) {
    CompleteDependencies(service);
    for (const Value& one : ItemsAt(service, "depends_on")) {
      const bool off = inactive.contains(one.name);
      if (services.contains(one.name)) continue;
      if (TextAt(one, "required") == "false") {
        if (!off)
          document.Warn(one.line, "there is no service ", Quoted(one.name));
        continue;
      }
      document.Refuse(one.line, "service ", Quoted(service.name),
                      " depends on ", Quoted(one.name),
                      off ? ", which no active profile enables; use --profile"
                          : ", which is not defined");
    }
  }
  RefuseCycles(document, services);
}

Value ResolveResources(const Document& document, Value& project) {
  const std::string name = TextAt(project, "name");
  for (Value& service : ItemsAt(project, "services"))
    JoinDefaultNetwork(document, service);
  MapAt(MapAt(project, "networks"), "default");
  Value unused = MapAt(project, "networks");
  const std::map<std::string, int> joined = UsesOf(project, "networks");
  std::erase_if(unused.items,
                [&](const Value& one) { return joined.contains(one.name); });
  for (Value& one : unused.items)
    CompleteResource(document, name, "networks", one);
  for (const char* section :
       {"networks", "volumes", "configs", "secrets", "models"}) {
    std::map<std::string, int> uses = UsesOf(project, section);
    Value defined = Extract(project, section);
    std::erase_if(defined.items,
                  [&](const Value& one) { return !uses.contains(one.name); });
    for (Value& resource : defined.items) {
      CompleteResource(document, name, section, resource);
      uses.erase(resource.name);
    }
    for (const auto& [missing, line] : uses)
      document.Refuse(line, Quoted(missing),
                      " is not defined in the top-level key ", section);
    if (!defined.items.empty()) project.items.push_back(std::move(defined));
  }
  return unused;
}

}  // namespace jaco::compose
