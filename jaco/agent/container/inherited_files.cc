#include "jaco/agent/container/inherited_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "jaco/agent/container/task_bundle.h"
#include "jaco/agent/container/task_mounts.h"
#include "jaco/agent/container/task_root.h"
#include "jaco/agent/container/task_volumes.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

std::string EarlierBundle(const LaunchSpec& launch_spec,
                          const EarlierTask& earlier) {
  return ControlPath(launch_spec.root, earlier.allocation,
                     launch_spec.id.task) +
         "/bundle";
}

// Returns the newest directory that was the VOLUME `target`, or an empty
// string.
std::string EarlierImageVolume(const LaunchSpec& launch_spec,
                               const std::string& target) {
  for (const std::string& bundle : EarlierBundles(launch_spec)) {
    std::string path = ImageVolumePath(bundle, target);
    if (access(path.c_str(), F_OK) == 0) return path;
  }
  return "";
}

// The earlier directory takes the place of the image.
absl::Status FillFromImageVolume(const LaunchSpec& launch_spec,
                                 const TaskDirectory& home, const Account& user,
                                 TaskMount mount) {
  const std::string earlier = EarlierImageVolume(launch_spec, mount.target);
  if (earlier.empty() || !mount.fills_from_image || !mount.seed.empty())
    return absl::OkStatus();
  mount.target = "/";
  return FillVolume(earlier, home, user, mount);
}

absl::Status FillFromCopy(const LaunchSpec& launch_spec,
                          const TaskDirectory& home, const Account& user,
                          const TaskMount& mount) {
  const std::string& task = launch_spec.id.task;
  for (const EarlierTask& earlier : launch_spec.spec.isolation->predecessors) {
    const TaskDirectory files(
        AllocationPath(launch_spec.root, earlier.allocation), task);
    for (const auto& [target, source] : earlier.copies) {
      if (NormalTarget(target) == NormalTarget(mount.target) &&
          files.Find(source, /*creates=*/false).ok())
        return RescueCopy(files, source, earlier.allocation + task, home, user,
                          mount);
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::string ImageVolumePath(const std::string& bundle,
                            const std::string& target) {
  return absl::StrCat(bundle, "/volumes/", Murmur3(NormalTarget(target)).low);
}

std::vector<std::string> EarlierBundles(const LaunchSpec& launch_spec) {
  std::vector<std::string> bundles;
  for (const EarlierTask& earlier : launch_spec.spec.isolation->predecessors)
    bundles.push_back(EarlierBundle(launch_spec, earlier));
  return bundles;
}

absl::Status InheritContainer(const LaunchSpec& launch_spec) {
  for (const EarlierTask& earlier : launch_spec.spec.isolation->predecessors) {
    if (!earlier.is_same) continue;
    absl::Status status = TaskRoot(launch_spec, BundlePath(launch_spec))
                              .TakeOver(EarlierBundle(launch_spec, earlier));
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status InheritImageVolume(const LaunchSpec& launch_spec,
                                const std::string& target) {
  const std::string own = ImageVolumePath(BundlePath(launch_spec), target);
  const std::string earlier = EarlierImageVolume(launch_spec, target);
  if (earlier.empty() || access(own.c_str(), F_OK) == 0)
    return absl::OkStatus();
  if (rename(earlier.c_str(), own.c_str()) != 0 ||
      syncfs(env::OpenDirectoryAt(AT_FDCWD, own).get()) != 0) {
    return env::ErrnoStatus("take over the volume", target, errno);
  }
  return absl::OkStatus();
}

absl::Status FillFromPredecessors(const LaunchSpec& launch_spec,
                                  const TaskDirectory& home,
                                  const Account& user) {
  for (const TaskMount& mount : launch_spec.spec.isolation->mounts) {
    if (mount.kind != TaskMount::Kind::kVolume) continue;
    absl::Status status =
        mount.project.empty() || mount.former_seed.empty()
            ? FillFromImageVolume(launch_spec, home, user, mount)
            : FillFromCopy(launch_spec, home, user, mount);
    if (status.ok()) continue;
    return absl::UnavailableError(
        absl::StrCat("cannot keep the previous container's data in ",
                     mount.target, ": ", status.message()));
  }
  return absl::OkStatus();
}

}  // namespace jaco::agent
