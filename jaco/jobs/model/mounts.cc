#include "jaco/jobs/model/mounts.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {
namespace {

constexpr absl::string_view kSystemTrees[] = {
    "/dev",          "/proc",    "/sys",
    "/run",          "/var/run", "/lib",
    "/usr/bin",      "/usr/lib", "/usr/share/zoneinfo",
    "/etc/ssl/certs"};
constexpr absl::string_view kSystemPlaces[] = {"/",
                                               "/tmp",
                                               "/etc/group",
                                               "/etc/hostname",
                                               "/etc/hosts",
                                               "/etc/localtime",
                                               "/etc/machine-id",
                                               "/etc/os-release",
                                               "/etc/passwd",
                                               "/etc/resolv.conf",
                                               "/etc/timezone"};

// A path inside a system tree may have data, as /dev/shm/db does.
bool MayPassDataBetweenGroups(absl::string_view path) {
  for (const char* own :
       {"${NOMAD_ALLOC_DIR", "${NOMAD_ALLOC_ID", "${NOMAD_GROUP_",
        "${NOMAD_SECRETS_", "${NOMAD_TASK_"}) {
    if (absl::StrContains(path, own)) return false;
  }
  return !absl::EndsWith(path, ".sock") &&
         !absl::c_linear_search(kSystemPlaces, path) &&
         !absl::c_linear_search(kSystemTrees, path);
}

}  // namespace

bool MayHavePassword(absl::string_view options) {
  return absl::StrContains(options, "pass") ||
         absl::StrContains(options, "secret");
}

bool LooksLikeNamedVolume(const Task& task, const Mount& mount) {
  const auto fills_source = [&mount](const auto& input) {
    const absl::string_view path = input.destination();
    return path.substr(0, path.find('/')) == mount.source();
  };
  return mount.creates_source() && !mount.read_only() &&
         IsPlainName(mount.source(), "-_.") &&
         !IsInList(mount.source(), "local, secrets, tmp, ., ..") &&
         absl::c_none_of(task.templates(), fills_source) &&
         absl::c_none_of(task.artifacts(), fills_source);
}

std::string WithoutDots(absl::string_view path) {
  std::vector<absl::string_view> parts;
  for (const absl::string_view part : absl::StrSplit(path, '/')) {
    if (part == "..") {
      if (!parts.empty()) parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(part);
    }
  }
  return "/" + absl::StrJoin(parts, "/");
}

bool IsWithin(absl::string_view path, absl::string_view directory) {
  return absl::ConsumePrefix(&path, directory) &&
         (path.empty() || path[0] == '/' || directory == "/");
}

bool IsSystemPath(absl::string_view path) {
  return absl::c_linear_search(kSystemPlaces, path) ||
         absl::c_any_of(kSystemTrees, [path](absl::string_view tree) {
           return IsWithin(path, tree);
         });
}

std::set<std::string> WrittenHostPaths(const Group& group) {
  std::set<std::string> paths;
  for (const Task& task : group.tasks()) {
    for (const Mount& mount : task.container().mounts()) {
      if (mount.kind() == Mount::KIND_BIND && !mount.read_only() &&
          IsHostPath(mount.source())) {
        paths.insert(mount.source());
      }
    }
  }
  return paths;
}

std::set<std::string> WrittenDataPaths(const Group& group) {
  std::set<std::string> paths;
  for (const std::string& given : WrittenHostPaths(group)) {
    const std::string path = WithoutDots(given);
    if (MayPassDataBetweenGroups(path)) paths.insert(path);
  }
  return paths;
}

bool HasOverlap(const std::set<std::string>& places, absl::string_view place) {
  return absl::c_any_of(places, [place](const std::string& other) {
    return IsWithin(place, other) || IsWithin(other, place);
  });
}

}  // namespace jaco::jobs
