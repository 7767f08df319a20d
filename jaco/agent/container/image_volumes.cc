#include "jaco/agent/container/image_volumes.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>

#include "absl/strings/str_cat.h"
#include "jaco/agent/container/inherited_files.h"
#include "jaco/agent/container/task_mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kImageVolumesMax = 64;

}  // namespace

// Returns true if `target` is in a writable volume or host path.
bool ImageVolumeMounts::IsInLastingMount(const std::string& target) const {
  size_t longest = 0;
  bool lasts = false;
  for (const TaskMount& mount : isolation_.mounts) {
    const std::string prefix = NormalTarget(mount.target) + "/";
    if (!target.starts_with(prefix) || prefix.size() < longest) continue;
    longest = prefix.size();
    lasts = !mount.read_only && (mount.kind == TaskMount::Kind::kVolume ||
                                 mount.kind == TaskMount::Kind::kHostPath);
  }
  return lasts;
}

// Leaves a VOLUME without files to the volume around it, so that its data
// outlives the allocation. Returns false if it needs a volume of its own.
bool ImageVolumeMounts::KeepInOuterMount(const std::string& target) {
  const env::Descriptor found = FindInRoot(rootfs_, target);
  if (!IsInLastingMount(target) || !env::NamesIn(found.get()).empty())
    return false;
  struct stat info = {};
  if (found.ok()) fstat(found.get(), &info);
  inner_volumes_.emplace_back(target, info.st_uid, info.st_gid);
  return true;
}

// Removes the mount of one of the job's `inner_volumes` whose data belongs in
// the mount around it. A mark keeps that choice if the image changes.
void ImageVolumeMounts::DropInnerVolume(const std::string& target) {
  const auto mount = std::ranges::find(mounts_, target, &TaskMount::target);
  if (mount == mounts_.end() || mount->kind != TaskMount::Kind::kVolume) return;
  constexpr char kMark[] = ".jaco-data-is-in-the-enclosing-volume";
  const std::string mark = absl::StrCat(mount->source, "/", kMark);
  if (std::ranges::count(isolation_.docker->inner_volumes(), target) == 0 ||
      !IsInLastingMount(target)) {
    if (!mount->read_only) rmdir(mark.c_str());
    return;
  }
  const std::vector<std::string> names = NamesInPath(mount->source);
  const bool is_marked = names.size() == 1 && names[0] == kMark;
  if (mount->read_only || (!is_marked && !names.empty())) return;
  if (!KeepInOuterMount(target) && !is_marked) return;
  mkdir(mark.c_str(), 0700);
  mounts_.erase(mount);
}

absl::Status ImageVolumeMounts::Add(const std::vector<std::string>& volumes) {
  if (volumes.size() > kImageVolumesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the image has more than ", kImageVolumesMax, " volumes"));
  }
  absl::Status status;
  std::set<std::string> targets;
  for (const std::string& volume : volumes)
    targets.insert(NormalTarget(volume));
  for (const std::string& volume : isolation_.docker->inner_volumes())
    targets.insert(NormalTarget(volume));
  for (const std::string& target : targets) {
    const bool has_mount =
        std::ranges::any_of(mounts_, [&](const TaskMount& mount) {
          return NormalTarget(mount.target) == target;
        });
    DropInnerVolume(target);
    if (IsSystemTarget(target) || has_mount || KeepInOuterMount(target))
      continue;
    const std::string path = ImageVolumePath(bundle_, target);
    status.Update(MakePrivateDirectory(bundle_ + "/volumes"));
    status.Update(InheritImageVolume(launch_spec_, target));
    if (!status.ok()) return status;
    if (mkdir(path.c_str(), 0755) != 0 && errno != EEXIST) {
      status.Update(env::ErrnoStatus("create the volume for", target, errno));
    }
    mounts_.push_back({.kind = TaskMount::Kind::kVolume,
                       .source = path,
                       .target = target,
                       .fills_from_image = true});
  }
  return status;
}

void ImageVolumeMounts::MakeInnerDirectories() const {
  for (const auto& [target, uid, gid] : inner_volumes_)
    MakeDirectoriesInRoot(rootfs_, target, uid, gid);
}

}  // namespace jaco::agent
