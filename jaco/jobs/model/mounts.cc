#include "jaco/jobs/model/mounts.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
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

}  // namespace jaco::jobs
