#include "jaco/agent/supervisor/confined_tar.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdint>

#include "jaco/agent/host/mounts.h"

namespace jaco::agent {
namespace {

constexpr uint32_t kInertMount = MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV;

bool BindIntoJail(const env::Descriptor& tree, const char* name) {
  return tree.ok() && mkdir(name, 0755) == 0 &&
         AttachMount(tree, OpenPathOnly(name));
}

}  // namespace

env::Descriptor OpenPathOnly(const char* path) {
  return env::Descriptor(open(path, O_PATH | O_CLOEXEC));
}

env::Descriptor NewInertMount(const env::Descriptor& directory, bool writes) {
  return NewBindMount(
      directory,
      kInertMount | MOUNT_ATTR_NOEXEC | (writes ? 0 : MOUNT_ATTR_RDONLY),
      /*follows_host=*/false);
}

bool EnterTarJail(const env::Descriptor& tree, const std::string& mount_point) {
  const env::Descriptor jail = NewTmpfs(4096, 0755, kInertMount);
  bool ok = jail.ok() && AttachMount(jail, OpenPathOnly(mount_point.c_str())) &&
            fchdir(jail.get()) == 0 && BindIntoJail(tree, "volume");
  for (const char* name : {"/bin", "/lib", "/lib64"}) {
    const env::Descriptor source = OpenPathOnly(name);
    ok = ok &&
         (!source.ok() ||
          BindIntoJail(NewBindMount(source, kInertMount | MOUNT_ATTR_RDONLY,
                                    /*follows_host=*/false),
                       name + 1));
  }
  return ok &&
         mount(nullptr, ".", nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY,
               nullptr) == 0 &&
         chroot(".") == 0 && chdir("/volume") == 0;
}

bool KeepOnlyFileCapabilities() {
  constexpr uint64_t kKept = 1U << CAP_CHOWN | 1U << CAP_DAC_OVERRIDE |
                             1U << CAP_FOWNER | 1U << CAP_FSETID |
                             1U << CAP_MKNOD | 1U << CAP_SETFCAP;
  for (int number = 0; prctl(PR_CAPBSET_READ, number) >= 0; ++number) {
    if ((kKept >> number & 1) == 0 && prctl(PR_CAPBSET_DROP, number) != 0)
      return false;
  }
  return true;
}

}  // namespace jaco::agent
