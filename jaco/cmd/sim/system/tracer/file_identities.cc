#include "jaco/cmd/sim/system/tracer/file_identities.h"

#include <sys/sysmacros.h>

#include "jaco/cmd/sim/system/tracer/guest_timer.h"

namespace jaco::sim {

void FileIdentities::Normalize(struct stat& file) {
  const File real(file.st_dev, file.st_ino);
  const bool is_own = sandbox_.OwnsDevice(file.st_dev);
  // The host's files keep their time, by which Python validates its caches.
  // Pipes, sockets, memfds and /proc have no disk, and no stable inode or time.
  const bool is_stored = (S_ISREG(file.st_mode) || S_ISDIR(file.st_mode) ||
                          S_ISLNK(file.st_mode)) &&
                         file.st_nlink > 0 &&
                         !sandbox_.IsProcDevice(file.st_dev);
  if (is_own || !is_stored) {
    const auto modified = modified_.find(real);
    file.st_mtim =
        TimespecOf(modified == modified_.end() ? started_ : modified->second);
  }
  if (!is_own && !is_stored) {
    file.st_ino = inodes_.try_emplace(real, inodes_.size() + 1).first->second;
  }
  file.st_atim = file.st_ctim = file.st_mtim;
  file.st_dev =
      devices_.try_emplace(file.st_dev, makedev(0, devices_.size() + 1))
          .first->second;
}

}  // namespace jaco::sim
