#include "jaco/cmd/sim/system/tracer/sandbox_root.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {
namespace {

namespace fs = std::filesystem;

// The host's /etc, to which the node's /etc has links.
constexpr char kHostEtc[] = "/.host/etc";

// While the root is being built, it is the working directory.
std::string InNewRoot(absl::string_view path) {
  return absl::StrCat(".", path);
}

void MakeGuestDirectory(const fs::path& path) {
  std::error_code ignored;  // The next use of the path reports the error.
  fs::create_directories(InNewRoot(path.native()), ignored);
}

void WriteGuestFile(const fs::path& path, absl::string_view contents) {
  MakeGuestDirectory(path.parent_path());
  const env::Descriptor file(open(InNewRoot(path.native()).c_str(),
                                  O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  env::WriteAll(file.get(), contents);
}

void MakeGuestLink(const std::string& target, const std::string& path) {
  std::error_code ignored;
  fs::create_symlink(target, InNewRoot(path), ignored);
}

struct HostTree {
  env::Descriptor copy;
  bool is_directory;
  std::string target;
};

absl::Status CopyHostTree(const GuestMount& mount, std::vector<HostTree>& to) {
  env::Descriptor copy(
      open_tree(AT_FDCWD, mount.source.c_str(),
                OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_RDONLY | MOUNT_ATTR_NOSUID;
  if (!absl::StartsWith(mount.target, "/dev/")) {
    attributes.attr_set |= MOUNT_ATTR_NODEV;
  }
  struct stat status {};
  if (!copy.ok() || fstat(copy.get(), &status) != 0 ||
      mount_setattr(copy.get(), "", AT_EMPTY_PATH | AT_RECURSIVE, &attributes,
                    sizeof(attributes)) != 0) {
    return SandboxError("mount", mount.source);
  }
  to.push_back({std::move(copy), S_ISDIR(status.st_mode), mount.target});
  return absl::OkStatus();
}

absl::Status AttachHostTree(const HostTree& tree) {
  if (tree.is_directory) {
    MakeGuestDirectory(tree.target);
  } else {
    WriteGuestFile(tree.target, "");
  }
  if (move_mount(tree.copy.get(), "", AT_FDCWD, InNewRoot(tree.target).c_str(),
                 MOVE_MOUNT_F_EMPTY_PATH) != 0) {
    return SandboxError("mount a volume at", tree.target);
  }
  return absl::OkStatus();
}

std::map<std::string, std::string> GuestFiles(const GuestSpec& spec) {
  const std::string cpus = absl::StrCat("0-", spec.cpus - 1, "\n");
  const uint64_t kib = kGuestMemoryBytes >> 10;
  std::string cpu_info;
  for (int i = 0; i < spec.cpus; ++i) {
    absl::StrAppend(&cpu_info, "processor\t: ", i, "\n\n");
  }
  return {
      {"/etc/hostname", spec.host_name + "\n"},
      {"/etc/hosts", spec.hosts_file},
      {"/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"},
      {"/etc/resolv.conf", ""},
      {"/etc/passwd", absl::StrCat("root:x:0:0::/:/bin/sh\nsim:x:", kGuestUser,
                                   ":", kGuestUser, "::/tmp:/bin/sh\n")},
      {"/etc/group", absl::StrCat("root:x:0:\nsim:x:", kGuestUser, ":\n")},
      {"/etc/timezone", "Etc/UTC\n"},
      {"/proc/cpuinfo", cpu_info},
      {"/proc/meminfo", absl::StrCat("MemTotal: ", kib, " kB\nMemFree: ", kib,
                                     " kB\nMemAvailable: ", kib, " kB\n")},
      {"/proc/sys/kernel/random/boot_id", spec.boot_id + "\n"},
      {"/proc/sys/net/core/somaxconn", "4096\n"},
      {"/proc/sys/vm/overcommit_memory", "1\n"},
      {"/sys/devices/system/cpu/online", cpus},
      {"/sys/devices/system/cpu/possible", cpus}};
}

void CreateGuestFiles(const GuestSpec& spec) {
  for (const auto& [path, contents] : GuestFiles(spec)) {
    WriteGuestFile(path, contents);
  }
  for (const char* directory : {kGuestDataDirectory, kGuestRealProc, "/dev/shm",
                                "/run/jaco-sim", "/tmp", "/var/tmp"}) {
    MakeGuestDirectory(directory);
  }
  const std::pair<std::string, const char*> links[] = {
      {absl::StrCat(kGuestRealProc, "/self"), "/proc/self"},
      {"/proc/self/fd", "/dev/fd"},
      {"/proc/self/fd/0", "/dev/stdin"},
      {"/proc/self/fd/1", "/dev/stdout"},
      {"/proc/self/fd/2", "/dev/stderr"},
      {"/run", "/var/run"},
      {"/usr/share/zoneinfo/Etc/UTC", "/etc/localtime"}};
  for (const auto& [target, path] : links) MakeGuestLink(target, path);
  const env::Descriptor etc = env::OpenDirectoryAt(AT_FDCWD, "/etc");
  std::vector<std::string> names = env::NamesIn(etc.get());
  std::ranges::sort(names);
  for (const std::string& name : names) {
    MakeGuestLink(absl::StrCat(kHostEtc, "/", name), "/etc/" + name);
  }
}

}  // namespace

absl::Status EnterGuestRoot(const GuestSpec& spec) {
  if (mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    return SandboxError("detach the mounts below", "/");
  }
  // The tracer answers reads of the random devices. A read that it does not see
  // gets the zeros of /dev/full.
  std::vector<GuestMount> mounts = {{"/etc", kHostEtc},
                                    {"/dev/null", "/dev/null"},
                                    {"/dev/zero", "/dev/zero"},
                                    {"/dev/full", "/dev/random"},
                                    {"/dev/full", "/dev/urandom"}};
  std::map<std::string, std::string> links;
  for (const char* path : {"/usr", "/bin", "/sbin", "/lib", "/lib64", "/opt"}) {
    std::error_code error;
    const fs::path target = fs::read_symlink(path, error);
    if (!error) links[path] = target;
    if (error && fs::exists(path, error)) mounts.push_back({path, path});
  }
  mounts.insert(mounts.end(), spec.mounts.begin(), spec.mounts.end());
  // Copy the trees before the new root hides /tmp.
  std::vector<HostTree> trees;
  absl::Status status;
  for (const GuestMount& each : mounts)
    status.Update(CopyHostTree(each, trees));
  if (!status.ok()) return status;

  constexpr int kFlags = MS_NOSUID | MS_NODEV | MS_NOATIME;
  if (mount("root", "/tmp", "tmpfs", kFlags, "size=1g,mode=755") != 0 ||
      chdir("/tmp") != 0) {
    return SandboxError("mount a tmpfs at", "/tmp");
  }
  CreateGuestFiles(spec);
  for (const auto& [path, target] : links) MakeGuestLink(target, path);
  if (mount("data", InNewRoot(kGuestDataDirectory).c_str(), "tmpfs", kFlags,
            "size=4g,mode=700") != 0 ||
      mount("proc", InNewRoot(kGuestRealProc).c_str(), "proc",
            MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC, "subset=pid") != 0) {
    return SandboxError("mount", "/data and /proc");
  }
  for (const HostTree& tree : trees) status.Update(AttachHostTree(tree));
  if (!status.ok()) return status;
  if (syscall(SYS_pivot_root, ".", ".") != 0 || umount2(".", MNT_DETACH) != 0 ||
      chdir("/") != 0) {
    return SandboxError("change the root to", "/tmp");
  }
  return absl::OkStatus();
}

absl::Status SandboxError(absl::string_view action, absl::string_view path) {
  return absl::UnavailableError(absl::StrCat("cannot ", action,
                                             path.empty() ? "" : " ", path,
                                             ": ", env::ErrnoText(errno)));
}

bool IsHiddenProcPath(const std::string& path) {
  if (!absl::StrContains(path, "proc/")) return false;
  const std::string normal = fs::path(path).lexically_normal();
  absl::string_view rest = normal;
  if (!absl::ConsumePrefix(&rest, "/proc/self/")) return false;
  const absl::string_view name = rest.substr(0, rest.find('/'));
  constexpr absl::string_view kShown[] = {"cmdline", "comm", "cwd", "environ",
                                          "exe",     "fd",   "maps"};
  return std::ranges::find(kShown, name) == std::end(kShown);
}

}  // namespace jaco::sim
