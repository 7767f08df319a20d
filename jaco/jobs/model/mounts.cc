#include "jaco/jobs/model/mounts.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {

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

bool IsWithin(absl::string_view path, absl::string_view directory) {
  return absl::ConsumePrefix(&path, directory) &&
         (path.empty() || path[0] == '/' || directory == "/");
}

bool IsSystemPath(absl::string_view path) {
  for (const char* tree :
       {"/dev", "/proc", "/sys", "/run", "/var/run", "/lib", "/usr/bin",
        "/usr/lib", "/usr/share/zoneinfo", "/etc/ssl/certs"}) {
    if (IsWithin(path, tree)) return true;
  }
  for (const char* exact :
       {"/", "/tmp", "/etc/group", "/etc/hostname", "/etc/hosts",
        "/etc/localtime", "/etc/machine-id", "/etc/os-release", "/etc/passwd",
        "/etc/resolv.conf", "/etc/timezone"}) {
    if (path == exact) return true;
  }
  return false;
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
    // Such a path differs between groups.
    if (absl::StrContains(given, "${NOMAD_")) continue;
    std::string path;
    for (const absl::string_view part :
         absl::StrSplit(given, '/', absl::SkipEmpty())) {
      if (part != ".") absl::StrAppend(&path, "/", part);
    }
    if (!path.empty() && !IsSystemPath(path)) paths.insert(path);
  }
  return paths;
}

bool HasOverlap(const std::set<std::string>& places, absl::string_view place) {
  return absl::c_any_of(places, [place](const std::string& other) {
    return IsWithin(place, other) || IsWithin(other, place);
  });
}

std::set<std::string> SharedDataPaths(const Job& job, const Group& group) {
  std::set<std::string> shared = WrittenDataPaths(group);
  if (shared.empty()) return shared;
  std::set<std::string> others;
  for (const Group& other : job.groups()) {
    if (other.name() != group.name() && other.count() > 0)
      others.merge(WrittenDataPaths(other));
  }
  std::erase_if(shared, [&](const std::string& path) {
    return !HasOverlap(others, path);
  });
  return shared;
}

}  // namespace jaco::jobs
