#include "jaco/compose/cli/stack_changes.h"

#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/revisions.h"
#include "jaco/jobs/file/settings.h"

namespace jaco::compose::cli {
namespace {

// A subject of a Compose file, and the members of a group, a task or its Config
// that it decides.
struct ServiceAspect {
  absl::string_view name;
  absl::string_view members;
};

constexpr ServiceAspect kServiceAspects[] = {
    {"image",
     "image, image_digest, image_user, image_volumes, image_healthcheck, "
     "image upload"},
    {"number of replicas", "Count"},
    {"command", "command, args, entrypoint"},
    {"environment", "Env"},
    {"secrets or configs", "Templates"},
    {"files", "files upload"},
    {"mounts", "mount, volumes, inner_volumes, VolumeMounts, Volumes"},
    {"ports", "IngressPorts, ports"},
    {"routes", "Routes"},
    {"networks", "Networks, network_mode"},
    {"health check", "Checks"},
    {"dependencies", "DependsOn"},
    {"resources", "Resources, memory_hard_limit, unlimited_memory"},
    {"labels", "labels"},
    {"placement", "Constraints, Affinities, Spreads, EveryNode, NodePool"},
    {"update settings", "Update, Migrate, ShutdownDelay"},
    {"other settings", ""},
};
constexpr size_t kImageAspect = 0;
constexpr size_t kCountAspect = 1;
constexpr size_t kOtherAspect = std::size(kServiceAspects) - 1;

struct FlatService {
  std::string image;
  std::string count;
  std::string restart_mark;
  std::map<std::string, std::string> members;  // Serialized for comparisons.
};

void AddMembers(const cmd::Json& object, FlatService& service) {
  for (const auto& [name, value] : object.Members()) {
    if (name == "Config") {
      AddMembers(value, service);
    } else if (name == "Uploads") {
      for (const cmd::Json& one : value.Items())
        service.members[one["Type"].Text() + " upload"] += WithoutMarks(one);
    } else if (name == "Services") {
      // The rest of a service's registration follows from its ports.
      for (const cmd::Json& one : value.Items())
        service.members["Checks"] += WithoutMarks(one["Checks"]);
    } else if (name != "Tasks") {
      service.members[name] += WithoutMarks(value);
    }
  }
}

std::map<std::string, FlatService> FlatServicesOf(const cmd::Json& job) {
  std::map<std::string, FlatService> services;
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    for (const cmd::Json& task : group["Tasks"].Items()) {
      FlatService& service = services[task["Name"].Text()];
      service.image = task["Config"]["image"].Text();
      service.count = absl::StrCat(group["Count"].Number());
      service.restart_mark = group["Meta"][kRecreatedMark].Text();
      service.members["NodePool"] = job["NodePool"].Text();
      AddMembers(group, service);
      AddMembers(task, service);
    }
  }
  return services;
}

size_t AspectOfMember(const std::string& member) {
  size_t aspect = 0;
  while (aspect < kOtherAspect &&
         !jobs::file::IsListed(member, kServiceAspects[aspect].members))
    ++aspect;
  return aspect;
}

// Takes copies, so that a missing member can read as empty.
std::vector<std::string> ChangedAspects(FlatService before, FlatService after) {
  for (const auto& [name, value] : before.members)
    after.members.try_emplace(name);
  std::set<size_t> aspects;
  for (const auto& [name, value] : after.members) {
    if (before.members[name] != value) aspects.insert(AspectOfMember(name));
  }
  std::vector<std::string> names;
  for (const size_t aspect : aspects) {
    const std::string value = aspect == kImageAspect   ? after.image
                              : aspect == kCountAspect ? after.count
                                                       : "";
    names.emplace_back(kServiceAspects[aspect].name);
    if (!value.empty()) absl::StrAppend(&names.back(), " (", value, ")");
  }
  return names;
}

// Returns an empty string if the service stays as it is.
std::string DescribeServiceChange(const FlatService& before,
                                  const FlatService& after,
                                  const std::string& origin) {
  const std::vector<std::string> names = ChangedAspects(before, after);
  if (names.empty())
    return before.restart_mark == after.restart_mark ? "" : "recreated";
  return absl::StrCat(
      "the ", absl::StrJoin(names.begin(), names.end() - 1, ", "),
      names.size() > 1 ? " and " : "", names.back(), " of ", origin);
}

}  // namespace

std::string DescribeStackChanges(const cmd::Json& before,
                                 const cmd::Json& after,
                                 const std::string& origin) {
  const auto old_ones = FlatServicesOf(before);
  const auto new_ones = FlatServicesOf(after);
  std::string text;
  bool has_unchanged = false;
  for (const auto& [name, service] : new_ones) {
    const auto old_one = old_ones.find(name);
    const std::string change =
        old_one == old_ones.end()
            ? "added"
            : DescribeServiceChange(old_one->second, service, origin);
    has_unchanged |= change.empty();
    if (!change.empty()) text += cmd::Line(name, ": ", change);
  }
  for (const auto& [name, service] : old_ones) {
    if (!new_ones.contains(name)) text += cmd::Line(name, ": removed");
  }
  if (text.empty()) return "No service's settings change.\n";
  return has_unchanged ? text + "The rest is unchanged.\n" : text;
}

}  // namespace jaco::compose::cli
