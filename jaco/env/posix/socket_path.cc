#include "jaco/env/posix/socket_path.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::env {
namespace {

constexpr int kLinksOnTheWayMax = 40;

absl::Status CheckWay(const std::filesystem::path& path, int* links) {
  std::filesystem::path at = ".";
  for (const std::filesystem::path& name : path) {
    const std::filesystem::path next = at / name;
    struct stat directory = {};
    struct stat entry = {};
    if (stat(at.c_str(), &directory) != 0 || lstat(next.c_str(), &entry) != 0) {
      return ErrnoStatus("find", path.string(), errno);
    }
    const bool is_kept = (directory.st_mode & S_ISVTX) != 0 &&
                         (entry.st_uid == 0 || entry.st_uid == geteuid());
    if (!name.is_absolute() && (directory.st_mode & S_IWOTH) != 0 && !is_kept) {
      return absl::PermissionDeniedError(absl::StrCat(
          "any user could have created ", next.string(),
          ": set unix_socket to a path where only jacod's user can write"));
    }
    if (S_ISLNK(entry.st_mode)) {
      if (++*links > kLinksOnTheWayMax) {
        return ErrnoStatus("find", path.string(), ELOOP);
      }
      std::error_code error;
      const auto target = std::filesystem::read_symlink(next, error);
      if (error) return ErrnoStatus("read", next.string(), error.value());
      absl::Status status = CheckWay(at / target, links);
      if (!status.ok()) return status;
    }
    at = next;
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSocketPath(const std::string& path) {
  int links = 0;
  return CheckWay(path, &links);
}

}  // namespace jaco::env
