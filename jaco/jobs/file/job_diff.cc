// Computes the diff of two jobs from their JSON form, so that this file only
// needs to know about keys that have a special structure.

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::jobs {
namespace {

namespace json = boost::json;

// One side of a comparison: an object's fields as strings, and its nested
// objects.
struct Outline {
  std::string name;
  std::map<std::string, std::string> fields;
  // Objects with the same key on both sides are compared with each other.
  std::map<std::string, Outline> objects;
};

std::string FieldText(const json::value& value) {
  return value.is_string() ? std::string(value.get_string().subview())
                           : json::serialize(value);
}

Outline OutlineOf(const std::string& name, const json::object& object);

// Describes a list of objects. Items with the same value of `key` are compared
// with each other. If `key` is null, items can only be added or deleted.
struct ItemKind {
  const char* list;
  const char* name;
  const char* key;
};
constexpr ItemKind kItemKinds[] = {
    {"Actions", "Action", "Name"},
    {"Affinities", "Affinity", nullptr},
    {"Artifacts", "Artifact", "RelativeDest"},
    {"Checks", "Check", "Name"},
    {"Constraints", "Constraint", nullptr},
    {"DependsOn", "Dependency", nullptr},
    {"Devices", "Device", "Name"},
    {"DynamicPorts", "Dynamic Port", nullptr},
    {"Identities", "Identity", "Name"},
    {"IngressPorts", "Ingress Port", nullptr},
    {"Meshes", "Mesh", "Name"},
    {"Networks", "Network", "Mode"},
    {"Regions", "Region", "Name"},
    {"ReservedPorts", "Static Port", nullptr},
    {"Routes", "Route", nullptr},
    {"Services", "Service", "Name"},
    {"SpreadTarget", "SpreadTarget", "Value"},
    {"Spreads", "Spread", "Attribute"},
    {"Templates", "Template", "DestPath"},
    {"Uploads", "Upload", "Destination"},
    {"VolumeMounts", "VolumeMount", "Destination"},
    {"auth", "auth", nullptr},
    {"devices", "devices", "container_path"},
    {"driver_config", "driver_config", "name"},
    {"mount", "mount", "target"},
    {"options", "options", nullptr},
    {"volume_options", "volume_options", nullptr},
};

// The members whose keys are chosen by the user.
constexpr absl::string_view kMapMembers =
    "CanaryMeta, Env, GetterHeaders, GetterOptions, Header, Meta, Policy, "
    "labels, sysctl, ulimit";

void OutlineMap(const std::string& name, const json::value& value,
                Outline& outline) {
  const json::value& map = value.is_array() ? value.at(0) : value;
  for (const auto& pair : map.as_object()) {
    outline.fields[absl::StrCat(name, "[", std::string(pair.key()), "]")] =
        FieldText(name == "Header" ? pair.value().at(0) : pair.value());
  }
}

void OutlineItems(const ItemKind& kind, const json::array& list,
                  Outline& outline) {
  std::map<std::string, int> repeats;
  for (const json::value& item : list) {
    const std::string key =
        absl::StrCat(kind.name, " ",
                     FieldText(kind.key == nullptr ? item : item.at(kind.key)));
    outline.objects[absl::StrCat(key, " ", repeats[key]++)] =
        OutlineOf(kind.name, item.get_object());
  }
}

void OutlineList(const std::string& name, const json::array& list,
                 Outline& outline) {
  // The order of regions is that of their deployments.
  for (size_t i = 0; name == "Regions" && i < list.size(); ++i) {
    outline.fields[absl::StrCat("Regions[", i, "]")] =
        FieldText(list[i].at("Name"));
  }
  for (const ItemKind& kind : kItemKinds) {
    if (name == kind.list) return OutlineItems(kind, list, outline);
  }
  for (size_t i = 0; i < list.size(); ++i) {
    const std::string text = FieldText(list[i]);
    if (file::IsListed(name, "args, Args, entrypoint")) {
      outline.fields[absl::StrCat(name, "[", i, "]")] = text;
    } else {
      Outline& all = outline.objects[name];
      all.name = name;
      // The text after the null character makes the name unique and is not
      // displayed.
      all.fields[absl::StrCat(name, std::string(1, '\0'), text)] = text;
    }
  }
}

Outline OutlineOf(const std::string& name, const json::object& object) {
  Outline outline{.name = name};
  for (const auto& member : object) {
    const std::string key(member.key());
    const json::value& value = member.value();
    if (value.is_null() || key == "TaskGroups" || key == "Tasks") continue;
    if (value.is_structured() && file::IsListed(key, kMapMembers)) {
      OutlineMap(key, value, outline);
    } else if (value.is_array()) {
      OutlineList(key, value.get_array(), outline);
    } else if (key == "password" ||
               (key == "o" && MayHavePassword(FieldText(value)))) {
      outline.fields[key] = "<redacted>";  // Plans often end up in build logs.
    } else if (key == "Volumes") {
      for (const auto& volume : value.get_object()) {
        outline.objects["Volume " + std::string(volume.key())] =
            OutlineOf("Volume", volume.value().get_object());
      }
    } else if (value.is_object()) {
      outline.objects[key] = OutlineOf(key, value.get_object());
    } else if (value != "") {
      outline.fields[key] = FieldText(value);
    }
  }
  return outline;
}

// Pairs up the values of each key. A side that lacks the key is null.
template <typename T>
std::map<std::string, std::pair<const T*, const T*>> Paired(
    const std::map<std::string, T>& before,
    const std::map<std::string, T>& after) {
  std::map<std::string, std::pair<const T*, const T*>> pairs;
  for (const auto& [key, value] : before) pairs[key].first = &value;
  for (const auto& [key, value] : after) pairs[key].second = &value;
  return pairs;
}

const char* ChangeType(bool was, bool is, bool differs) {
  if (was != is) return is ? "Added" : "Deleted";
  return differs ? "Edited" : "None";
}

json::value ListOrNull(json::array list) {
  if (list.empty()) return nullptr;
  return list;
}

json::value Annotation(const char* text) {
  json::array list;
  if (text != nullptr) list.emplace_back(text);
  return ListOrNull(std::move(list));
}

// Returns the annotation for a changed count. Counts have no leading zeros, so
// the longer string is the larger number.
const char* CountAnnotation(const std::string& was, const std::string& is) {
  return std::pair(was.size(), was) < std::pair(is.size(), is)
             ? "forces create"
             : "forces destroy";
}

json::array FieldDiffs(const Outline& before, const Outline& after) {
  json::array diffs;
  for (const auto& [name, sides] : Paired(before.fields, after.fields)) {
    const auto [was, is] = sides;
    if (was != nullptr && is != nullptr && *was == *is) continue;
    const std::string old_text = was == nullptr ? "" : *was;
    const std::string new_text = is == nullptr ? "" : *is;
    json::object diff;
    diff["Type"] = ChangeType(was != nullptr, is != nullptr, true);
    diff["Name"] = name.c_str();
    diff["Old"] = old_text;
    diff["New"] = new_text;
    diff["Annotations"] = Annotation(
        name == "Count" && before.name != "Region" && after.name != "Region"
            ? CountAnnotation(old_text, new_text)
            : nullptr);
    diffs.push_back(std::move(diff));
  }
  return diffs;
}

// Returns an object with Type, Name, Fields and Objects. The last two list only
// what changed.
json::object OutlineDiff(const Outline* before, const Outline* after) {
  const Outline none;
  const Outline& was = before == nullptr ? none : *before;
  const Outline& is = after == nullptr ? none : *after;
  json::array fields = FieldDiffs(was, is);
  json::array objects;
  for (const auto& [key, sides] : Paired(was.objects, is.objects)) {
    json::object diff = OutlineDiff(sides.first, sides.second);
    if (diff["Type"] != "None") objects.push_back(std::move(diff));
  }
  json::object diff;
  diff["Type"] = ChangeType(before != nullptr, after != nullptr,
                            !fields.empty() || !objects.empty());
  diff["Name"] = after == nullptr ? was.name : is.name;
  diff["Fields"] = ListOrNull(std::move(fields));
  diff["Objects"] = ListOrNull(std::move(objects));
  return diff;
}

using Sides = std::pair<const json::object*, const json::object*>;

// Compares two objects. The members in `left_out` are not listed as changes.
json::object SidesDiff(const std::string& name, Sides sides,
                       const std::set<std::string>& left_out) {
  Outline was;
  Outline is;
  if (sides.first != nullptr) was = OutlineOf(name, *sides.first);
  if (sides.second != nullptr) is = OutlineOf(name, *sides.second);
  for (const std::string& key : left_out) {
    for (Outline* outline : {&was, &is}) {
      outline->fields.erase(key);
      outline->objects.erase(key);
    }
  }
  json::object diff = OutlineDiff(sides.first == nullptr ? nullptr : &was,
                                  sides.second == nullptr ? nullptr : &is);
  // Changes to nested groups and tasks, or to the order of a list, also count
  // as an edit.
  if (sides.first != nullptr && sides.second != nullptr &&
      *sides.first != *sides.second) {
    diff["Type"] = "Edited";
  }
  return diff;
}

// Pairs up the groups of two jobs, or the tasks of two groups, by name.
std::map<std::string, Sides> PartsOf(Sides owners, const char* list) {
  std::map<std::string, Sides> parts;
  for (const auto side : {&Sides::first, &Sides::second}) {
    if (owners.*side == nullptr) continue;
    for (const json::value& part : (owners.*side)->at(list).get_array()) {
      parts[FieldText(part.at("Name"))].*side = &part.get_object();
    }
  }
  return parts;
}

// Compares two groups. `effect` is the annotation that says what happens to the
// group's allocations.
json::object GroupDiff(const std::string& name, Sides groups,
                       const char* effect) {
  json::object diff = SidesDiff(name, groups, {"Name"});
  json::array tasks;
  for (const auto& [task_name, sides] : PartsOf(groups, "Tasks")) {
    json::object task = SidesDiff(task_name, sides, {"Name"});
    task["Annotations"] = Annotation(task["Type"] == "None" ? nullptr : effect);
    tasks.push_back(std::move(task));
  }
  // A change to the job's meta replaces allocations even if the group is
  // unchanged.
  if (effect != nullptr && diff["Type"] == "None") diff["Type"] = "Edited";
  diff["Tasks"] = ListOrNull(std::move(tasks));
  diff["Updates"] = nullptr;
  diff["Annotations"] = Annotation(effect);
  return diff;
}

const char* EffectOn(const std::string& name, Sides groups, const Job* before,
                     const Job* after) {
  if (groups.first == nullptr) return "forces create";
  if (groups.second == nullptr) return "forces destroy";
  JACO_CHECK(before != nullptr && after != nullptr);
  if (NeedsReplacing(*before, *after, name)) {
    return "forces create/destroy update";
  }
  return *groups.first == *groups.second ? nullptr : "forces in-place update";
}

}  // namespace

boost::json::object JobDiff(const Job* before, const Job* after) {
  const json::object was = before ? JobToJson(*before) : json::object();
  const json::object is = after ? JobToJson(*after) : json::object();
  const Sides jobs(before ? &was : nullptr, after ? &is : nullptr);
  json::object own = SidesDiff("", jobs, {"ID", "Update"});
  json::object diff;
  diff["Type"] = own["Type"];
  diff["ID"] = after ? is.at("ID") : before ? was.at("ID") : "";
  diff["Fields"] = std::move(own["Fields"]);
  diff["Objects"] = std::move(own["Objects"]);
  json::array groups;
  for (const auto& [name, sides] : PartsOf(jobs, "TaskGroups")) {
    groups.push_back(
        GroupDiff(name, sides, EffectOn(name, sides, before, after)));
  }
  diff["TaskGroups"] = std::move(groups);
  return diff;
}

}  // namespace jaco::jobs
