#include "jaco/ops/cli/nomad/job_definition.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <utility>
#include <vector>

namespace jaco::cmd::nomad {
namespace {

namespace json = boost::json;

// Nomad adds these constraints to groups and tasks for the features that they
// use. Most are about programs that jaco's nodes do not have, so they would
// keep a job from being placed. jaco's scheduler checks the features itself.
struct AddedConstraint {
  const char* attribute;
  const char* operand;
  const char* value;  // Null matches any value.
};
constexpr AddedConstraint kAddedConstraints[] = {
    {"${attr.consul.version}", "semver", ">= 1.7.0"},
    {"${attr.consul.version}", "semver", ">= 1.8.0"},
    {"${attr.vault.version}", "semver", ">= 0.6.1"},
    {"${attr.nomad.version}", "semver", ">= 1.4.0"},
    {"${attr.nomad.version}", "semver", ">= 1.7.0-a"},
    {"${attr.nomad.service_discovery}", "=", "true"},
    {"${attr.os.signals}", "set_contains", nullptr},
    {"${attr.plugins.cni.version.bridge}", "semver", ">= 0.4.0"},
    {"${attr.plugins.cni.version.firewall}", "semver", ">= 0.4.0"},
    {"${attr.plugins.cni.version.host-local}", "semver", ">= 0.4.0"},
    {"${attr.plugins.cni.version.loopback}", "semver", ">= 0.4.0"},
    {"${attr.plugins.cni.version.portmap}", "semver", ">= 0.4.0"},
};

bool IsAddedByNomad(const json::value& constraint) {
  const auto has = [&constraint](const char* key, const char* text) {
    const json::value* const value =
        constraint.is_object() ? constraint.get_object().if_contains(key)
                               : nullptr;
    return value != nullptr && value->is_string() &&
           (text == nullptr || value->get_string() == text);
  };
  return std::ranges::any_of(
      kAddedConstraints, [&](const AddedConstraint& one) {
        return has("LTarget", one.attribute) && has("Operand", one.operand) &&
               has("RTarget", one.value);
      });
}

// Returns the objects in the list `key` of `parent`.
std::vector<json::object*> ObjectsIn(json::object& parent, const char* key) {
  std::vector<json::object*> objects;
  json::value* const list = parent.if_contains(key);
  if (list == nullptr || !list->is_array()) return objects;
  for (json::value& one : list->get_array()) {
    if (one.is_object()) objects.push_back(&one.get_object());
  }
  return objects;
}

// `owner` is a group or a task.
void DropAdditions(json::object& owner) {
  // In a service of Nomad's own catalog, this only repeats the job's namespace.
  for (json::object* const service : ObjectsIn(owner, "Services")) {
    const json::value* const provider = service->if_contains("Provider");
    if (provider != nullptr && *provider == "nomad")
      service->erase("Namespace");
  }
  json::value* const list = owner.if_contains("Constraints");
  if (list == nullptr || !list->is_array()) return;
  json::array& all = list->get_array();
  all.erase(std::remove_if(all.begin(), all.end(), IsAddedByNomad), all.end());
}

}  // namespace

json::object DefinitionOf(const Json& job) {
  json::error_code error;
  json::value parsed = json::parse(job.Serialize(), error);
  json::object definition;
  if (parsed.is_object()) definition = std::move(parsed.get_object());
  definition.erase("Region");
  definition.erase("Multiregion");
  definition["Stop"] = false;
  for (json::object* const group : ObjectsIn(definition, "TaskGroups")) {
    DropAdditions(*group);
    for (json::object* const task : ObjectsIn(*group, "Tasks")) {
      DropAdditions(*task);
    }
  }
  return definition;
}

}  // namespace jaco::cmd::nomad
