#include "jaco/agent/container/task_volumes.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_root.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/files/project_volume.h"

namespace jaco::agent {
namespace {

constexpr char kReadyFiles[] = "/ready";

// The directory whose files an empty volume gets.
struct FillSource {
  std::string root;
  std::string path;
  const Account* owner = nullptr;  // If null, the files keep their owners.
};

// Copies the source's files to `stage`, and gives the volume their owner. The
// copy gets the name kReadyFiles once it is durable.
absl::Status StageVolumeFiles(const FillSource& from, const TaskMount& mount,
                              const std::string& stage, int volume) {
  struct stat info = {};
  if (fstat(FindInRoot(from.root, from.path).get(), &info) != 0 ||
      !S_ISDIR(info.st_mode)) {
    return absl::OkStatus();
  }
  const std::string files = stage + "/files";
  for (const char* left : {"/draft", "/files"}) RemoveTree(stage + left);
  const absl::Status copied = CopyOutOfRoot(
      from.root, from.path, stage + "/draft", files, /*is_private=*/true);
  if (!copied.ok()) return copied;
  if (from.owner != nullptr) {
    info.st_uid = from.owner->uid;
    info.st_gid = from.owner->gid;
  }
  if (fchown(volume, info.st_uid, info.st_gid) != 0 ||
      fchmod(volume, info.st_mode & 07777) != 0) {
    return env::ErrnoStatus("change the owner of", mount.source, errno);
  }
  if (access(files.c_str(), F_OK) != 0) return absl::OkStatus();
  jobs::files::CopyAttributes(env::OpenDirectoryAt(AT_FDCWD, files).get(),
                              volume);
  if (from.owner != nullptr) {
    const auto given =
        RunTool({"chown", "-RhP",
                 absl::StrCat("+", info.st_uid, ":+", info.st_gid), files});
    if (!given.ok()) return given.status();
  }
  const env::Descriptor parent = env::OpenDirectoryAt(AT_FDCWD, stage);
  if (syncfs(parent.get()) != 0 ||
      rename(files.c_str(), (stage + kReadyFiles).c_str()) != 0 ||
      fsync(parent.get()) != 0) {
    return env::ErrnoStatus("sync", files, errno);
  }
  return absl::OkStatus();
}

// Moves the files in `from` to `volume`, except those that it already has.
absl::Status MoveIntoVolume(const std::string& from, int volume) {
  const env::Descriptor files = env::OpenDirectoryAt(AT_FDCWD, from);
  if (!files.ok()) return env::ErrnoStatus("open", from, errno);
  for (const std::string& name : env::NamesIn(files.get())) {
    if (renameat2(files.get(), name.c_str(), volume, name.c_str(),
                  RENAME_NOREPLACE) != 0 &&
        errno != EEXIST) {
      return env::ErrnoStatus("fill the volume with", name, errno);
    }
  }
  return fsync(volume) == 0 ? absl::OkStatus()
                            : env::ErrnoStatus("sync", "the volume", errno);
}

// Fills an empty volume. The copy is made beside the volume,
// where no task can interfere, so a failed copy leaves the volume empty. If
// moving the copy is interrupted, the next call moves the rest.
absl::Status FillIfEmpty(const FillSource& from, const TaskMount& mount) {
  const env::Descriptor volume = env::OpenDirectoryAt(AT_FDCWD, mount.source);
  std::string stage = mount.source;
  stage.insert(stage.rfind('/') + 1, ".fill-");
  const std::string ready = stage + kReadyFiles;
  const auto is_empty = [&] { return env::NamesIn(volume.get()).empty(); };
  const auto is_staged = [&] { return access(ready.c_str(), F_OK) == 0; };
  if (!volume.ok() || (!is_empty() && !is_staged())) return absl::OkStatus();
  const auto lock = LockDirectory(stage, LOCK_EX);
  if (!lock.ok()) return lock.status();
  absl::Status status;
  // Another task may have filled the volume while this one waited.
  if (is_empty() && !is_staged()) {
    status = StageVolumeFiles(from, mount, stage, volume.get());
  }
  if (status.ok() && is_staged()) status = MoveIntoVolume(ready, volume.get());
  if (status.ok() || !is_staged()) RemoveTree(stage);
  return status;
}

// Gives an empty directory of root's to `user`.
absl::Status GiveIfUnused(const env::Descriptor& directory,
                          const Account& user) {
  struct stat info = {};
  if (fstat(directory.get(), &info) != 0 || !S_ISDIR(info.st_mode) ||
      info.st_uid != 0 || !env::NamesIn(directory.get()).empty() ||
      fchownat(directory.get(), "", user.uid, user.gid, AT_EMPTY_PATH) == 0) {
    return absl::OkStatus();
  }
  return env::ErrnoStatus("change the owner of", "the volume", errno);
}

absl::StatusOr<env::Descriptor> EnterSubpath(const env::Descriptor& parent,
                                             const std::string& name) {
  if (!IsPlainName(name)) {
    return absl::InvalidArgumentError("the subpath leads out of the volume");
  }
  if (mkdirat(parent.get(), name.c_str(), 0755) != 0 && errno != EEXIST) {
    return env::ErrnoStatus("create", name, errno);
  }
  env::Descriptor found(
      openat(parent.get(), name.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat info = {};
  if (!found.ok() || fstat(found.get(), &info) != 0) {
    return env::ErrnoStatus("open", name, errno);
  }
  if (!S_ISLNK(info.st_mode)) return found;
  return absl::FailedPreconditionError(name + " in the volume is a link");
}

// An image that starts as root often switches to the user who owns its data
// directory, or the nearest parent that it has.
Account SeedOwner(const std::string& rootfs, Account user, std::string target) {
  if (user.uid != 0) return user;
  for (; target.starts_with("/"); target.resize(target.rfind('/'))) {
    struct stat info = {};
    if (fstat(FindInRoot(rootfs, target).get(), &info) != 0) continue;
    user.uid = info.st_uid;
    user.gid = info.st_gid;
    break;
  }
  return user;
}

std::string ScopeOfMount(const TaskMount& mount) {
  return jobs::files::ScopeOf(
      absl::StrJoin(ComponentsOfPath(mount.subpath), "/"));
}

absl::Status MergeSeed(const TaskDirectory& home, const Account& owner,
                       const TaskMount& mount, bool has_log) {
  using jobs::files::ProjectVolume;
  using jobs::files::VolumeFiles;
  if (mount.seed.empty())
    return ProjectVolume::Open(mount.source, mount.project).status();
  const auto seed = home.Find(mount.seed, /*creates=*/false);
  if (!seed.ok()) return seed.status();
  const auto changes = jobs::files::DecodeChanges(
      env::ReadAt(seed->get(), jobs::files::kChangesFile,
                  jobs::files::kManifestBytesMax)
          .value_or(""));
  if (!changes.ok()) return changes.status();
  if (changes->import_id == jobs::files::kNoChanges)
    return ProjectVolume::Open(mount.source, mount.project).status();
  // A volume that should have had an import stays empty, and so gets one.
  auto volume = ProjectVolume::Open(
      mount.source, changes->import_id.empty() ? mount.project : "");
  if (!volume.ok() || volume->layout() == VolumeFiles::kPlain ||
      volume->layout() == VolumeFiles::kUntracked)
    return volume.status();
  const jobs::files::Changes wanted = volume->WithLaterEdits(
      jobs::files::SeedUser(home.task(), mount.seed_digest), *changes);
  if (has_log && volume->NeedsMerge(ScopeOfMount(mount), wanted))
    return absl::FailedPreconditionError(
        "this revision edits a database whose latest writes are in a log in "
        "the container; undo the edit, or replace the data with `jaco volume "
        "import --accept-loss`");
  // A full disk must not keep the task from starting.
  volume->Claim(mount.project, *changes).IgnoreError();
  return volume->Merge(ScopeOfMount(mount), wanted, seed->get(),
                       {owner.uid, owner.gid});
}

// Opens the parent of a path of the task, and leaves only the name in `path`.
absl::StatusOr<env::Descriptor> FindParent(const TaskDirectory& home,
                                           std::string& path) {
  const std::string parent = path.substr(0, path.rfind('/') + 1);
  path.erase(0, parent.size());
  if (!IsPlainName(path))
    return absl::InvalidArgumentError("the copy has no name");
  return home.Find(parent, /*creates=*/false);
}

}  // namespace

absl::Status RescueCopy(const TaskDirectory& earlier, std::string source,
                        const std::string& key, const TaskDirectory& home,
                        const Account& user, const TaskMount& mount) {
  std::string seed = mount.former_seed;
  const auto original = FindParent(home, seed);
  const auto copy = FindParent(earlier, source);
  if (!original.ok()) return original.status();
  if (!copy.ok()) return copy.status();
  auto volume = jobs::files::ProjectVolume::Open(mount.source, mount.project);
  if (!volume.ok()) return volume.status();
  if (volume->layout() == jobs::files::VolumeFiles::kPlain)
    return absl::FailedPreconditionError("the volume already has other data");
  const std::string scope = ScopeOfMount(mount);
  return volume->Rescue(
      key, {original->get(), seed, scope}, {copy->get(), source, scope},
      {user.uid, user.gid},
      [&](const env::Descriptor& directory, const std::string& name) {
        // A task may have planted links in the volume, so the copy is made
        // beside it.
        std::string stage = mount.source;
        stage.insert(stage.rfind('/') + 1, ".fill-");
        const std::string draft = stage + "/rescued";
        RemoveTree(draft);
        absl::Status status = MakePrivateDirectory(stage);
        status.Update(
            RunTool({"cp", "-aT",
                     absl::StrCat(SharedPathOf(*copy), "/", source), draft})
                .status());
        if (status.ok() &&
            renameat(AT_FDCWD, draft.c_str(), directory.get(), name.c_str()) !=
                0 &&
            errno != ENOTEMPTY)
          status = env::ErrnoStatus("keep", draft, errno);
        RemoveTree(stage);
        return status;
      });
}

absl::Status FillVolume(const std::string& rootfs, const TaskDirectory& home,
                        const Account& user, const TaskMount& mount,
                        bool has_log) {
  if (!mount.project.empty() && !(mount.fills_from_image && mount.seed.empty()))
    return MergeSeed(home, SeedOwner(rootfs, user, mount.target), mount,
                     has_log);
  if (mount.seed.empty()) {
    // The token of a reader may lack permission to write to the volume.
    const bool fills = mount.fills_from_image &&
                       (!mount.read_only || mount.fills_read_only) &&
                       mount.subpath.empty();
    return fills ? FillIfEmpty({rootfs, mount.target}, mount)
                 : absl::OkStatus();
  }
  const auto seed = home.Find(mount.seed, /*creates=*/false);
  if (!seed.ok()) return seed.status();
  // Another task could replace a directory with a symlink during the copy.
  const env::Descriptor view = NewBindMount(
      *seed, MOUNT_ATTR_RDONLY | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSYMFOLLOW,
      /*follows_host=*/false);
  if (!view.ok()) return env::ErrnoStatus("mount", mount.seed, errno);
  const Account owner = SeedOwner(rootfs, user, mount.target);
  return FillIfEmpty(
      {SharedPathOf(view) + "/.", "/", mount.owned_by_user ? &owner : nullptr},
      mount);
}

absl::StatusOr<env::Descriptor> OpenVolume(const Account& user,
                                           const TaskMount& mount) {
  absl::StatusOr<env::Descriptor> found = FindInRoot("/", mount.source);
  if (!found->ok()) return env::ErrnoStatus("open", mount.source, errno);
  const bool gives = mount.owned_by_user && !mount.read_only;
  const std::string subpath = jobs::files::IsProjectVolume(found->get())
                                  ? ScopeOfMount(mount)
                                  : mount.subpath;
  for (const std::string& name : ComponentsOfPath(subpath)) {
    // The subpath's parents will not be empty for a later mount.
    absl::Status given = gives ? GiveIfUnused(*found, user) : absl::OkStatus();
    if (!given.ok()) return given;
    found = EnterSubpath(*found, name);
    if (!found.ok()) return found;
  }
  absl::Status given = gives ? GiveIfUnused(*found, user) : absl::OkStatus();
  if (!given.ok()) return given;
  return found;
}

}  // namespace jaco::agent
