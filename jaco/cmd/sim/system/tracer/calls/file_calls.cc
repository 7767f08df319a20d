// Calls on open files, and the status of files.

#include <fcntl.h>
#include <linux/falloc.h>
#include <linux/magic.h>
#include <linux/sockios.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/system/tracer/calls/addresses.h"
#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/calls/transfer.h"
#include "jaco/cmd/sim/system/tracer/instructions.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"
#include "jaco/cmd/sim/system/tracer/socket_files.h"

namespace jaco::sim {
namespace {

constexpr uint64_t kShownDiskBytes = uint64_t{100} << 30;
constexpr uint64_t kDiskBlockBytes = 4096;

bool IsOnDisk(SystemCall& call, const OpenFile& file) {
  return file.ok() &&
         file.status.st_dev == call.guest().sandbox().data_device();
}

CallOutcome Stat(SystemCall& call) {
  const long number = call.number();
  const uint64_t out = call.argument(number == SYS_newfstatat ? 2 : 1);
  struct stat status {};
  // The C library's fstat is newfstatat with an empty path.
  if (number == SYS_fstat ||
      (number == SYS_newfstatat && (call.argument(3) & AT_EMPTY_PATH) != 0 &&
       call.int_argument(0) >= 0 &&
       call.tracee().ReadString(call.argument(1)).empty())) {
    const OpenFile file = call.Open(call.int_argument(0));
    if (!file.ok()) return Return(-EBADF);
    status = file.status;
  } else {
    if (const long error = call.tracee().RunPending()) return Return(error);
    status = call.Get<struct stat>(out);
  }
  call.guest().identities().Normalize(status);
  call.Put(out, status);
  return Return(0);
}

// Every file system looks like the simulated disk.
CallOutcome Statfs(SystemCall& call) {
  if (const long error = call.tracee().RunPending()) return Return(error);
  struct statfs status {};
  status.f_type = EXT4_SUPER_MAGIC;
  status.f_bsize = status.f_frsize = kDiskBlockBytes;
  status.f_blocks = status.f_files = status.f_ffree =
      kShownDiskBytes / kDiskBlockBytes;
  DiskMirror& disk = call.guest().disk();
  disk.OnSpaceSeen();
  status.f_bfree = status.f_bavail =
      std::min(disk.free_bytes(), kShownDiskBytes / 2) / kDiskBlockBytes;
  status.f_namelen = NAME_MAX;
  call.Put(call.argument(1), status);
  return Return(0);
}

CallOutcome Fsync(SystemCall& call) {
  if (call.progress().result.has_value())
    return Return(*call.progress().result);
  OpenFile file = call.Open(call.int_argument(0));
  if (!IsOnDisk(call, file) && !call.progress().has_waited) {
    // The host's disks are not the node's business.
    const mode_t mode = file.status.st_mode;
    return S_ISREG(mode) || S_ISDIR(mode) ? Return(0) : kPassToKernel;
  }
  return SyncAndReturn(call, std::move(file.fd), 0);
}

CallOutcome SyncAll(SystemCall& call) {
  call.guest().disk().SyncEverything();
  return Return(0);
}

// Returns the shared mappings of files on the disk that overlap the range in
// the call's first two arguments.
std::vector<MemoryRegion> MappedFilesInRange(SystemCall& call) {
  std::vector<MemoryRegion> regions = MemoryRegionsOf(call.tracee().tid());
  std::erase_if(regions, [&call](const MemoryRegion& region) {
    return region.device != call.guest().sandbox().data_device() ||
           !region.shared() || region.end <= call.argument(0) ||
           region.begin >= call.argument(0) + call.argument(1);
  });
  return regions;
}

CallOutcome Msync(SystemCall& call) {
  if (call.progress().result.has_value())
    return Return(*call.progress().result);
  if ((call.argument(2) & MS_SYNC) == 0) return Return(0);
  std::vector<env::Descriptor> files;
  for (const MemoryRegion& region : MappedFilesInRange(call)) {
    const int fd = call.guest().disk().MappedFile(region.inode);
    if (fd >= 0) files.emplace_back(fcntl(fd, F_DUPFD_CLOEXEC, 0));
  }
  if (files.empty() && !call.progress().has_waited) return Return(0);
  return SyncAndReturn(call, std::move(files), 0);
}

CallOutcome MakeMemoryWritable(SystemCall& call) {
  if (!call.guest().disk().has_read_only_mappings()) return kPassToKernel;
  for (const MemoryRegion& region : MappedFilesInRange(call)) {
    const env::Descriptor file = env::OpenRegularAt(
        call.guest().sandbox().root(), "." + region.path, O_RDONLY);
    if (file.ok()) call.guest().disk().OnMapped(file.get());
  }
  return kPassToKernel;
}

// A loop that waits for a file must let time pass, so these calls stop.
CallOutcome CheckAccess(SystemCall& /*call*/) { return kPassToKernel; }

CallOutcome MapFile(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(4));
  const uint64_t protection = call.argument(2);
  const bool is_shared = (call.argument(3) & MAP_SHARED) != 0;
  if (is_shared && IsOnDisk(call, file)) {
    DiskMirror& disk = call.guest().disk();
    (protection & PROT_WRITE) != 0 ? disk.OnMapped(file.fd.get())
                                   : disk.OnMappedReadOnly();
  }
  if (is_shared || (protection & PROT_EXEC) == 0) return kPassToKernel;
  const long address = call.tracee().RunPending();
  if (address < 0) return Return(address);
  const bool is_stable = file.status.st_nlink > 0 &&
                         !call.guest().sandbox().OwnsDevice(file.status.st_dev);
  PatchRandomInstructions(
      call.tracee(), {static_cast<uint64_t>(address), call.argument(1),
                      call.argument(5), is_stable ? &file.status : nullptr});
  return Return(address);
}

CallOutcome Ftruncate(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  if (!IsOnDisk(call, file)) return kPassToKernel;
  call.guest().identities().Touch(file.status);
  return Return(-call.guest().disk().Resize(file.fd.get(), call.argument(1)));
}

CallOutcome Fallocate(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  if (!IsOnDisk(call, file)) return kPassToKernel;
  const int mode = call.int_argument(1);
  if (mode == FALLOC_FL_KEEP_SIZE) return Return(0);
  if (mode != 0) return Return(-EOPNOTSUPP);
  const uint64_t end = call.argument(2) + call.argument(3);
  if (end <= static_cast<uint64_t>(file.status.st_size)) return Return(0);
  return Return(-call.guest().disk().Resize(file.fd.get(), end));
}

CallOutcome Flock(SystemCall& call) {
  if ((call.argument(1) & LOCK_NB) != 0) return kPassToKernel;
  const long result = call.tracee().Run(
      SYS_flock, {call.argument(0), call.argument(1) | LOCK_NB});
  return result == -EWOULDBLOCK ? call.RetryLater() : Return(result);
}

CallOutcome Fcntl(SystemCall& call) {
  const int command = call.int_argument(1);
  if (command == F_SETOWN || command == F_SETOWN_EX || command == F_SETLEASE ||
      command == F_NOTIFY) {
    return call.Unsupported("to get signals about a file");
  }
  if (command != F_SETLKW && command != F_OFD_SETLKW) return kPassToKernel;
  const uint64_t without_wait = command == F_SETLKW ? F_SETLK : F_OFD_SETLK;
  const long result =
      call.tracee().Run(SYS_fcntl, {call.argument(0), without_wait});
  return result == -EAGAIN ? call.RetryLater() : Return(result);
}

CallOutcome Ioctl(SystemCall& call) {
  const OpenFile file = call.Open(call.int_argument(0));
  auto* const socket = file.As<SocketFile>();
  const auto request = static_cast<uint32_t>(call.argument(1));
  if (socket != nullptr && (request == FIONREAD || request == SIOCOUTQ)) {
    call.Put(call.argument(2),
             request == FIONREAD ? static_cast<int>(socket->Available()) : 0);
    return Return(0);
  }
  // Some requests change a file of the host, even on a read-only mount.
  const mode_t mode = file.status.st_mode;
  if ((S_ISREG(mode) || S_ISDIR(mode)) && request != FIONREAD &&
      request != FIONCLEX) {
    return Return(-ENOTTY);
  }
  return kPassToKernel;
}

}  // namespace

absl::Span<const CallHandler> FileCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_access, CheckAccess},
      {SYS_faccessat, CheckAccess},
      {SYS_faccessat2, CheckAccess},
      {SYS_fallocate, Fallocate},
      {SYS_fcntl, Fcntl},
      {SYS_fdatasync, Fsync},
      {SYS_fsync, Fsync},
      {SYS_flock, Flock},
      {SYS_fstat, Stat},
      {SYS_lstat, Stat},
      {SYS_newfstatat, Stat},
      {SYS_stat, Stat},
      {SYS_fstatfs, Statfs},
      {SYS_statfs, Statfs},
      {SYS_ftruncate, Ftruncate},
      {SYS_ioctl, Ioctl},
      {SYS_mmap, MapFile},
      {SYS_mprotect, MakeMemoryWritable},
      {SYS_msync, Msync},
      {SYS_sync, SyncAll},
      {SYS_syncfs, SyncAll},
  };
  return kHandlers;
}

}  // namespace jaco::sim
