// Calls that create, rename and remove files. The kernel executes them, and the
// tracer repeats those below /data on the simulated disk.

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>
#include <utime.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_format.h"
#include "jaco/cmd/sim/system/tracer/calls/addresses.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {
namespace {

// Says which arguments of a call name a file.
struct PathArguments {
  int path;
  int directory = -1;  // -1 if the path is relative to the working directory.
};

std::optional<std::string> ResolveArgument(SystemCall& call, PathArguments at,
                                           bool follow = false) {
  return ResolveGuestPath(
      call, at.directory < 0 ? AT_FDCWD : call.int_argument(at.directory),
      call.tracee().ReadString(call.argument(at.path)), follow);
}

// Returns the first path of a call that has a second form with a directory.
PathArguments FirstPath(const SystemCall& call, long with_directory) {
  return call.number() == with_directory ? PathArguments{1, 0}
                                         : PathArguments{0};
}

bool StatInGuest(SystemCall& call, const std::string& path,
                 struct stat& status) {
  return fstatat(call.guest().sandbox().root(), ("." + path).c_str(), &status,
                 AT_SYMLINK_NOFOLLOW) == 0;
}

// Sets the time at which `path` and its directory were modified.
void TouchName(SystemCall& call, const std::string& path) {
  for (const std::string& each : {path, path.substr(0, path.rfind('/'))}) {
    struct stat status {};
    if (StatInGuest(call, each, status))
      call.guest().identities().Touch(status);
  }
}

// Lets the kernel execute the call, unless a disk fault prevents that. If it
// succeeds below /data, calls `mirror`.
CallOutcome ChangeName(SystemCall& call, const char* operation,
                       const std::optional<std::string>& path,
                       absl::FunctionRef<void(DiskMirror&)> mirror) {
  DiskMirror& disk = call.guest().disk();
  const bool is_on_disk = DiskMirror::Holds(path.value_or(""));
  if (const int error = is_on_disk ? disk.Attempt(operation, *path) : 0) {
    return Return(-error);
  }
  const long result = call.tracee().RunPending();
  if (result < 0) return Return(result);
  if (!path.has_value()) return call.Unsupported("with a path through /proc");
  if (is_on_disk) mirror(disk);
  return Return(result);
}

CallOutcome CreateName(SystemCall& call, const char* operation,
                       PathArguments at) {
  const auto path = ResolveArgument(call, at);
  const CallOutcome outcome = ChangeName(
      call, operation, path, [&path](DiskMirror& disk) { disk.Add(*path); });
  if (outcome.result == 0 && path.has_value()) TouchName(call, *path);
  return outcome;
}

CallOutcome Mkdir(SystemCall& call) {
  return CreateName(call, "CreateDirectory", FirstPath(call, SYS_mkdirat));
}

CallOutcome Mknod(SystemCall& call) {
  return CreateName(call, "Create", FirstPath(call, SYS_mknodat));
}

CallOutcome Link(SystemCall& call) {
  if (call.number() == SYS_linkat) return CreateName(call, "Link", {3, 2});
  if (call.number() == SYS_symlinkat) return CreateName(call, "Link", {2, 1});
  return CreateName(call, "Link", {1});
}

CallOutcome Unlink(SystemCall& call) {
  const auto path = ResolveArgument(call, FirstPath(call, SYS_unlinkat));
  return ChangeName(call, "Remove", path, [&](DiskMirror& disk) {
    disk.Remove(*path);
    TouchName(call, *path);
  });
}

CallOutcome RenameFile(SystemCall& call) {
  const bool is_plain = call.number() == SYS_rename;
  if (call.number() == SYS_renameat2 &&
      (call.int_argument(4) & ~RENAME_NOREPLACE) != 0) {
    return Return(-EINVAL);
  }
  const auto from =
      ResolveArgument(call, is_plain ? PathArguments{0} : PathArguments{1, 0});
  const auto to =
      ResolveArgument(call, is_plain ? PathArguments{1} : PathArguments{3, 2});
  return ChangeName(call, "Rename", to.has_value() ? from : to,
                    [&](DiskMirror& disk) { disk.Rename(*from, *to); });
}

// Changing a mode is no operation of the simulated disk, and durable at once.
CallOutcome Chmod(SystemCall& call) {
  const long result = call.tracee().RunPending();
  if (result != 0) return Return(result);
  call.guest().disk().CopyMode(
      call.number() == SYS_fchmod
          ? PathOfDescriptor(call.Borrow(call.int_argument(0)).get())
          : ResolveArgument(call, FirstPath(call, SYS_fchmodat), true)
                .value_or(""));
  return Return(0);
}

CallOutcome TruncateFile(SystemCall& call) {
  const auto path = ResolveArgument(call, {0}, /*follow=*/true);
  return ChangeName(call, "Truncate", path, [&](DiskMirror& disk) {
    disk.CopySize(
        env::OpenRegularAt(call.guest().sandbox().root(), "." + *path, O_RDONLY)
            .get());
  });
}

// Returns the modification time that the call sets, or nullopt for now.
std::optional<timespec> GivenModificationTime(SystemCall& call) {
  const uint64_t address =
      call.argument(call.number() == SYS_utimensat ? 2 : 1);
  if (address == 0) return std::nullopt;
  if (call.number() == SYS_utime)
    return timespec{call.Get<utimbuf>(address).modtime, 0};
  timespec time = call.Get<std::array<timespec, 2>>(address)[1];
  if (call.number() == SYS_utimes) time.tv_nsec *= 1000;
  if (time.tv_nsec == UTIME_NOW) return std::nullopt;
  return time;
}

CallOutcome SetFileTimes(SystemCall& call) {
  if (const long error = call.tracee().RunPending()) return Return(error);
  struct stat status {};
  if (call.number() == SYS_utimensat && call.argument(1) == 0) {
    status = call.Open(call.int_argument(0)).status;
  } else {
    const auto path =
        ResolveArgument(call, FirstPath(call, SYS_utimensat), true);
    StatInGuest(call, path.value_or(""), status);
  }
  const std::optional<timespec> time = GivenModificationTime(call);
  if (!time.has_value()) {
    call.guest().identities().Touch(status);
  } else if (time->tv_nsec != UTIME_OMIT) {
    call.guest().identities().Touch(status, DurationOf(*time));
  }
  return Return(0);
}

// Returns the error that a disk fault causes if the call creates a file.
int AttemptToCreate(SystemCall& call, int directory, const std::string& path) {
  const auto resolved =
      ResolveGuestPath(call, directory, path, /*follow=*/false);
  struct stat status {};
  if (!DiskMirror::Holds(resolved.value_or("")) ||
      StatInGuest(call, *resolved, status)) {
    return 0;
  }
  return call.guest().disk().Attempt("Create", *resolved);
}

// Returns the process's map without the devices, which vary between runs.
std::string MemoryMapText(SystemCall& call) {
  std::string text;
  for (const MemoryRegion& region : MemoryRegionsOf(call.tracee().tid())) {
    absl::StrAppendFormat(&text, "%08x-%08x %s %08x 00:00 %d %s\n",
                          region.begin, region.end, region.permissions,
                          region.offset, region.inode == 0 ? 0 : 1,
                          region.path);
  }
  return text;
}

// Returns /proc/self/stat of a process that has used no time, and has 64 MiB.
std::string ProcessStatText(SystemCall& call) {
  constexpr int kFieldsAfterSize = 28;
  std::string text =
      absl::StrCat(call.process().id, " (", call.process().name,
                   ") R 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 ",
                   call.process().threads.size(), " 0 0 67108864 16384");
  for (int i = 0; i < kFieldsAfterSize; ++i) text += " 0";
  return text + "\n";
}

CallOutcome OpenText(SystemCall& call, const std::string& text, int flags) {
  constexpr char kCopy[] = "/dev/.text";
  const int root = call.guest().sandbox().root();
  env::WriteAll(env::OpenRegularAt(root, kCopy + 1, O_WRONLY | O_CREAT).get(),
                text);
  const auto [address, bytes] =
      call.guest().clock().ScratchOf(call.process().vdso);
  std::memcpy(bytes, kCopy, sizeof(kCopy));
  const long fd = call.tracee().Run(
      SYS_open, {address, static_cast<uint64_t>(flags & O_CLOEXEC)});
  unlinkat(root, kCopy + 1, 0);
  return Return(fd);
}

CallOutcome OpenName(SystemCall& call) {
  const int first = call.number() == SYS_openat ? 1 : 0;
  const int directory = first == 1 ? call.int_argument(0) : AT_FDCWD;
  const bool is_creat = call.number() == SYS_creat;
  const int flags =
      is_creat ? O_CREAT | O_WRONLY | O_TRUNC : call.int_argument(first + 1);
  const std::string path = call.tracee().ReadString(call.argument(first));
  if (path == "/proc/self/stat")
    return OpenText(call, ProcessStatText(call), flags);
  if (IsHiddenProcPath(path)) return Return(-ENOENT);
  if (path == "/proc/self/maps")
    return OpenText(call, MemoryMapText(call), flags);
  if ((flags & (O_CREAT | O_TRUNC | O_DIRECT)) == 0) return kPassToKernel;
  if (const int error =
          (flags & O_CREAT) != 0 ? AttemptToCreate(call, directory, path) : 0) {
    return Return(-error);
  }
  // The simulated disk has no cache to bypass, and older kernels refuse the
  // flag.
  const long fd = call.tracee().Run(
      SYS_openat, {static_cast<uint64_t>(directory), call.argument(first),
                   static_cast<uint64_t>(flags & ~O_DIRECT),
                   call.argument(first + (is_creat ? 1 : 2))});
  if (fd < 0) return Return(fd);
  const OpenFile file = call.Open(static_cast<int>(fd));
  if (!S_ISREG(file.status.st_mode) || file.status.st_size > 0)
    return Return(fd);
  const std::string opened = PathOfDescriptor(file.fd.get());
  TouchName(call, opened);
  if (file.status.st_dev == call.guest().sandbox().data_device()) {
    call.guest().disk().Add(opened);
    call.guest().disk().CopySize(file.fd.get());
  }
  return Return(fd);
}

}  // namespace

absl::Span<const CallHandler> NameCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_chmod, Chmod},
      {SYS_fchmod, Chmod},
      {SYS_fchmodat, Chmod},
      {SYS_creat, OpenName},
      {SYS_open, OpenName},
      {SYS_openat, OpenName},
      {SYS_link, Link},
      {SYS_linkat, Link},
      {SYS_symlink, Link},
      {SYS_symlinkat, Link},
      {SYS_mkdir, Mkdir},
      {SYS_mkdirat, Mkdir},
      {SYS_mknod, Mknod},
      {SYS_mknodat, Mknod},
      {SYS_rename, RenameFile},
      {SYS_renameat, RenameFile},
      {SYS_renameat2, RenameFile},
      {SYS_rmdir, Unlink},
      {SYS_unlink, Unlink},
      {SYS_unlinkat, Unlink},
      {SYS_truncate, TruncateFile},
      {SYS_utime, SetFileTimes},
      {SYS_utimensat, SetFileTimes},
      {SYS_utimes, SetFileTimes},
  };
  return kHandlers;
}

}  // namespace jaco::sim
