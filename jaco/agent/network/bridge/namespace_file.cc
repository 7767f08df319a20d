#include "jaco/agent/network/bridge/namespace_file.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/network/bridge/node_links.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

bool MountNamespaceAt(const std::string& source, const std::string& path) {
  RemoveNamespaceFile(path);
  return env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_CREAT).ok() &&
         mount(source.c_str(), path.c_str(), nullptr, MS_BIND, nullptr) == 0;
}

bool RaiseLoopback() {
  const env::Descriptor control(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request = {};
  absl::string_view("lo").copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_flags = IFF_UP | IFF_LOOPBACK;
  return ioctl(control.get(), SIOCSIFFLAGS, &request) == 0;
}

// Moves the calling thread into the new namespace.
absl::StatusOr<uint64_t> EnterNewNamespace(const std::string& path) {
  struct stat facts = {};
  if (unshare(CLONE_NEWNET) != 0 || !RaiseLoopback() ||
      !MountNamespaceAt("/proc/thread-self/ns/net", path) ||
      stat(path.c_str(), &facts) != 0) {
    return env::ErrnoStatus("create the network namespace", path, errno);
  }
  // As under Docker, any user may bind low ports and send pings. The bridge
  // carries no IPv6. A kernel may lack any of these parameters.
  SetNetworkParameter("ipv4/ip_unprivileged_port_start", "0").IgnoreError();
  SetNetworkParameter("ipv4/ping_group_range", "0 2147483647").IgnoreError();
  SetNetworkParameter("ipv6/conf/default/disable_ipv6", "1").IgnoreError();
  return facts.st_ino;
}

}  // namespace

absl::StatusOr<uint64_t> CreateNamespaceFile(const std::string& path) {
  absl::StatusOr<uint64_t> inode;
  std::thread([&] { inode = EnterNewNamespace(path); }).join();
  return inode;
}

absl::StatusOr<env::Descriptor> CreateTemporaryNamespace() {
  absl::StatusOr<env::Descriptor> file;
  std::thread([&] {
    if (unshare(CLONE_NEWNET) == 0 && RaiseLoopback()) {
      file = OpenOwnNamespace();
    } else {
      file = env::ErrnoStatus("create", "a network namespace", errno);
    }
  }).join();
  return file;
}

env::Descriptor OpenOwnNamespace() {
  return env::Descriptor(
      open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
}

absl::Status RunInNamespace(const std::string& path,
                            absl::FunctionRef<absl::Status()> work) {
  absl::Status status;
  std::thread([&] {
    const env::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    status = file.ok() && setns(file.get(), CLONE_NEWNET) == 0
                 ? work()
                 : env::ErrnoStatus("enter the network namespace", path, errno);
  }).join();
  return status;
}

bool IsNamespaceFile(const std::string& path, uint64_t inode) {
  struct stat facts = {};
  struct statfs file_system = {};
  return stat(path.c_str(), &facts) == 0 && facts.st_ino == inode &&
         statfs(path.c_str(), &file_system) == 0 &&
         file_system.f_type == NSFS_MAGIC;
}

bool RestoreNamespaceFile(const std::string& path, uint64_t inode) {
  for (const std::string& process : NamesInPath("/proc")) {
    const std::string source = absl::StrCat("/proc/", process, "/ns/net");
    if (IsNamespaceFile(source, inode) && MountNamespaceAt(source, path) &&
        IsNamespaceFile(path, inode)) {
      return true;
    }
  }
  return false;
}

void RemoveNamespaceFile(const std::string& path) {
  umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
  unlink(path.c_str());
}

}  // namespace jaco::agent
