#include "jaco/jobs/runtime/bundle/task_bundle.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/hash.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/isolation/host_tool.h"
#include "jaco/jobs/isolation/host_view.h"
#include "jaco/jobs/isolation/image_root.h"
#include "jaco/jobs/isolation/image_text.h"
#include "jaco/jobs/isolation/store_files.h"
#include "jaco/jobs/runtime/bundle/runc_config.h"
#include "jaco/jobs/runtime/bundle/task_root.h"
#include "jaco/jobs/runtime/task_inputs.h"
#include "jaco/jobs/runtime/task_launch.h"
#include "jaco/jobs/runtime/task_remains.h"

namespace jaco::env {
namespace {

// Neither Debian nor systemd allocates user IDs in this range.
constexpr uint32_t kOwnUidMin = 0x7000'0000;
constexpr uint32_t kOwnUids = 0x0800'0000;
constexpr char kOwnUserName[] = "jaco-task";
constexpr size_t kBundleFileBytesMax = 4 << 20;

constexpr std::pair<const char*, mode_t> kOwnDirectories[] = {
    {"local", 0755}, {"secrets", 0700}, {"tmp", 01777}};

std::string HomeOf(const LaunchSpec& launch_spec) {
  return absl::StrCat(
      AllocationPath(launch_spec.root, launch_spec.id.allocation), "/",
      launch_spec.id.task);
}

bool IsInOwnDirectory(absl::string_view path) {
  path = absl::StripPrefix(path, "./");
  return std::any_of(std::begin(kOwnDirectories), std::end(kOwnDirectories),
                     [path](const auto& own) {
                       return path.substr(0, path.find('/')) == own.first;
                     });
}

// Adds `variable` to `env` unless a variable of that name is already there.
void AddVariable(const std::string& variable, std::vector<std::string>* env) {
  const std::string name = variable.substr(0, variable.find('=') + 1);
  if (std::none_of(env->begin(), env->end(), [&](const std::string& other) {
        return absl::StartsWith(other, name);
      })) {
    env->push_back(variable);
  }
}

class BundleMaker {
 public:
  BundleMaker(const LaunchSpec& launch_spec, uint64_t brand, pid_t keeper)
      : launch_spec_(launch_spec),
        spec_(launch_spec.spec),
        bundle_(BundlePath(launch_spec)),
        rootfs_(bundle_ + "/rootfs"),
        container_{.isolation = *spec_.isolation,
                   .core_mhz = launch_spec.host.core_mhz,
                   .cgroup = CgroupName(brand),
                   .keeper = keeper} {}

  absl::Status Make() {
    mkdir(bundle_.c_str(), 0700);
    MakeEmpty(bundle_ + "/runc");
    absl::Status status = has_image() ? UseImage() : UseHost();
    if (status.ok() && has_own_user_) status = NameOwnUser();
    if (status.ok()) status = BindDirectories();
    if (status.ok()) status = WriteFiles();
    if (status.ok()) status = ChooseProcess();
    return status.ok() ? Put("config.json", RuncConfigOf(container_)) : status;
  }

 private:
  bool has_image() const { return !spec_.isolation->image.empty(); }

  static void MakeEmpty(const std::string& path) {
    RemoveTree(path);
    mkdir(path.c_str(), 0700);
  }

  absl::Status Put(const std::string& name, absl::string_view text) const {
    const std::string path = absl::StrCat(bundle_, "/", name);
    const Descriptor file =
        OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (file.ok() && WriteAll(file.get(), text)) return absl::OkStatus();
    return ErrnoStatus("write", path, errno);
  }

  std::string ReadEtc(const std::string& name) const {
    return ReadInRoot(has_image() ? rootfs_ : "/", "/etc/" + name,
                      kBundleFileBytesMax);
  }

  void TakeOwnUser() {
    const auto id = static_cast<uint32_t>(
        kOwnUidMin + Murmur3(launch_spec_.id.allocation).low % kOwnUids);
    container_.account = {kOwnUserName, id, id};
    has_own_user_ = true;
  }

  absl::Status UseHost() {
    TaskRoot(launch_spec_, bundle_).Discard();
    mkdir(rootfs_.c_str(), 0755);
    for (const std::string path : kHostPrograms) {
      char link[PATH_MAX] = {};
      if (readlink(path.c_str(), link, sizeof(link) - 1) > 0) {
        std::ignore = symlink(link, (rootfs_ + path).c_str());
      } else if (access(path.c_str(), F_OK) == 0) {
        container_.binds.push_back({path, path});
        HideWithin(path);
      }
    }
    image_.env = {"HOME=/local"};
    if (spec_.user.empty()) {
      TakeOwnUser();
      return absl::OkStatus();
    }
    const auto user = FindTaskUser(spec_.user);
    if (!user.ok()) return user.status();
    container_.account = {user->name, user->uid, user->gid, user->groups};
    return absl::OkStatus();
  }

  void HideWithin(const std::string& top) {
    std::vector<std::string> paths = launch_spec_.host.hidden;
    paths.push_back(launch_spec_.root);
    for (const std::string& path : paths) {
      const std::string real = RealPath(path);
      if (absl::StartsWith(real, top + "/")) container_.hidden.push_back(real);
    }
  }

  absl::Status UseImage() {
    TaskRoot root(launch_spec_, bundle_);
    const auto config = root.Open();
    absl::Status status = config.ok() ? ReadImage(*config) : config.status();
    if (!status.ok()) return status;
    // An image built for root expects to write anywhere in its own file system.
    status = root.Finish(has_own_user_ ? std::optional(container_.account.uid)
                                       : std::nullopt);
    return status.ok() ? root.CopyTmp(HomeOf(launch_spec_) + "/tmp") : status;
  }

  // Reads the image's configuration and chooses the user. Only the job, not the
  // image, can make a task run as root, and that requires a privileged token.
  absl::Status ReadImage(absl::string_view json) {
    auto config = ParseImageConfig(json);
    if (!config.ok()) return config.status();
    image_ = *std::move(config);
    const std::string& name = spec_.user.empty() ? image_.user : spec_.user;
    auto account = FindAccount(name.empty() ? "root" : name, ReadEtc("passwd"),
                               ReadEtc("group"));
    if (!account.ok()) return account.status();
    container_.account = *std::move(account);
    if (spec_.user.empty() && container_.account.uid == 0) TakeOwnUser();
    return absl::OkStatus();
  }

  absl::Status NameOwnUser() {
    const uint32_t id = container_.account.uid;
    const std::pair<std::string, std::string> lines[] = {
        {"passwd", absl::StrCat(id, ":", id, "::/local:/bin/sh")},
        {"group", absl::StrCat(id, ":")}};
    for (const auto& [name, rest] : lines) {
      std::string text = ReadEtc(name);
      if (!text.empty() && text.back() != '\n') text += '\n';
      absl::Status status =
          Put(name, absl::StrCat(text, kOwnUserName, ":x:", rest, "\n"));
      if (!status.ok()) return status;
      container_.binds.push_back(
          {absl::StrCat(bundle_, "/", name), "/etc/" + name});
    }
    return absl::OkStatus();
  }

  // Sets up the bind mounts. The task's directory stays owned by root, so the
  // task cannot replace the mount sources with symlinks.
  absl::Status BindDirectories() {
    for (const char* path : {"/etc/hosts", "/etc/resolv.conf"}) {
      if (access(path, F_OK) == 0) container_.binds.push_back({path, path});
    }
    container_.binds.push_back(
        {AllocationPath(launch_spec_.root, launch_spec_.id.allocation) +
             "/alloc",
         "/alloc", true});
    for (const auto& [name, mode] : kOwnDirectories) {
      const std::string path = absl::StrCat(HomeOf(launch_spec_), "/", name);
      mkdir(path.c_str(), 0700);
      const Descriptor directory = OpenDirectoryAt(AT_FDCWD, path);
      if (!directory.ok() || fchmod(directory.get(), mode) != 0 ||
          fchown(directory.get(), container_.account.uid,
                 container_.account.gid) != 0) {
        return ErrnoStatus("change the owner of", path, errno);
      }
      container_.binds.push_back({path, absl::StrCat("/", name), true});
    }
    return absl::OkStatus();
  }

  absl::Status WriteFiles() const {
    for (const TaskFile& file : spec_.files) {
      if (IsInOwnDirectory(file.path)) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("an isolated task would not see ", file.path,
                       ": put it into local/ or secrets/"));
    }
    return WriteTaskFiles(
        AllocationPath(launch_spec_.root, launch_spec_.id.allocation),
        launch_spec_.id.task, spec_.files);
  }

  absl::Status ChooseProcess() {
    std::vector<std::string>& command = container_.command;
    if (spec_.command.empty()) {
      const auto& args = spec_.args.empty() ? image_.cmd : spec_.args;
      command = image_.entrypoint;
      command.insert(command.end(), args.begin(), args.end());
    } else {
      command = CommandWithin(launch_spec_, spec_);
    }
    if (command.empty()) {
      return absl::InvalidArgumentError(
          "neither the task nor its image has a command");
    }
    const std::string& directory =
        spec_.work_dir.empty() ? image_.work_dir : spec_.work_dir;
    container_.work_dir = absl::StrCat("/", absl::StripPrefix(directory, "/"));
    // Create the working directory here, because runc would make root its
    // owner.
    if (has_image()) {
      MakeDirectoriesInRoot(rootfs_, container_.work_dir,
                            container_.account.uid, container_.account.gid);
    }
    container_.env = spec_.env;
    for (const std::string& variable : image_.env) {
      AddVariable(variable, &container_.env);
    }
    AddVariable(absl::StrCat("PATH=", kSystemPath), &container_.env);
    if (!container_.account.name.empty()) {
      AddVariable("USER=" + container_.account.name, &container_.env);
    }
    return absl::OkStatus();
  }

  const LaunchSpec& launch_spec_;
  const ProcessSpec& spec_;
  const std::string bundle_, rootfs_;
  Container container_;
  ImageConfig image_;
  bool has_own_user_ = false;
};

}  // namespace

std::string BundlePath(const LaunchSpec& launch_spec) {
  return ControlPath(launch_spec.root, launch_spec.id.allocation,
                     launch_spec.id.task) +
         "/bundle";
}

absl::Status MakeBundle(const LaunchSpec& launch_spec, uint64_t brand,
                        pid_t keeper) {
  return BundleMaker(launch_spec, brand, keeper).Make();
}

std::vector<std::string> CommandWithin(const LaunchSpec& launch_spec,
                                       const ProcessSpec& spec) {
  std::vector<std::string> command = {spec.command};
  struct stat info = {};
  if (absl::StrContains(spec.command, '/')) {
    if (IsInOwnDirectory(spec.command)) command[0] = "/" + spec.command;
  } else if (lstat((HomeOf(launch_spec) + "/local/" + spec.command).c_str(),
                   &info) == 0 &&
             !S_ISDIR(info.st_mode) && (info.st_mode & S_IXUSR) != 0) {
    command[0] = "/local/" + spec.command;
  }
  command.insert(command.end(), spec.args.begin(), spec.args.end());
  return command;
}

}  // namespace jaco::env
