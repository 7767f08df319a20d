#include "jaco/cmd/sim/runner/text_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

namespace fs = std::filesystem;

constexpr int kSameNamesMax = 10'000;

absl::Status CannotBeWritten(const std::string& path, int error) {
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": cannot be written: ", std::strerror(error)));
}

bool IsStandardOutput(const std::string& path) {
  struct stat there = {};
  struct stat out = {};
  return path == "-" ||
         (stat(path.c_str(), &there) == 0 && fstat(STDOUT_FILENO, &out) == 0 &&
          there.st_dev == out.st_dev && there.st_ino == out.st_ino);
}

// Returns `path` with symbolic links followed. The target need not exist.
std::string BehindLinks(fs::path path) {
  constexpr int kLinksMax = 40;
  std::error_code error;
  for (int i = 0; i < kLinksMax && fs::is_symlink(path, error); ++i) {
    path = path.parent_path() / fs::read_symlink(path, error);
  }
  return path.string();
}

// Writes all of `text` and closes `fd`. Returns 0 or an errno value.
int WriteAndClose(int fd, absl::string_view text) {
  int error = 0;
  while (!text.empty() && error == 0) {
    const ssize_t written = write(fd, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (errno != EINTR) {
      error = errno;
    }
  }
  if (close(fd) != 0 && error == 0) error = errno;
  return error;
}

absl::Status WriteToStandardOutput(absl::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() &&
      std::fflush(stdout) == 0) {
    return absl::OkStatus();
  }
  return CannotBeWritten("standard output", errno);
}

absl::Status WriteInto(const std::string& path, absl::string_view text) {
  const int fd = open(
      path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOCTTY, 0666);
  const int error = fd < 0 ? errno : WriteAndClose(fd, text);
  return error == 0 ? absl::OkStatus() : CannotBeWritten(path, error);
}

// Creates `successor` with the mode and owner of `path`, to replace that file.
// Returns its descriptor, or -1 if the directory or the ownership prevents it.
int OpenSuccessor(const std::string& path, const std::string& successor) {
  const int fd =
      open(successor.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  struct stat there = {};
  if (fd < 0 || stat(path.c_str(), &there) != 0) return fd;
  if (fchown(fd, there.st_uid, there.st_gid) == 0 &&
      fchmod(fd, there.st_mode & 07777) == 0) {
    return fd;
  }
  close(fd);
  unlink(successor.c_str());
  return -1;
}

}  // namespace

absl::StatusOr<std::string> LoadText(const std::string& path) {
  std::error_code error;
  if (fs::is_directory(path, error)) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": is a directory"));
  }
  std::ifstream file(path, std::ios::binary);
  std::string text{std::istreambuf_iterator<char>(file), {}};
  if (file.is_open() && !file.bad()) return text;
  return absl::InvalidArgumentError(
      absl::StrCat(path, ": cannot be read: ", std::strerror(errno)));
}

Place PlaceOf(const std::string& path) {
  if (IsStandardOutput(path)) return Place::kStream;
  std::error_code error;
  const fs::file_status there = fs::status(path, error);
  if (!fs::exists(there)) return Place::kFree;
  return fs::is_regular_file(there) ? Place::kFile : Place::kStream;
}

std::FILE* MessageStreamFor(const std::string& path) {
  return IsStandardOutput(path) ? stderr : stdout;
}

absl::Status CheckSavable(const std::string& path) {
  if (path.empty()) return absl::InvalidArgumentError("a path is empty");
  if (IsStandardOutput(path)) return absl::OkStatus();
  std::error_code error;
  if (fs::is_directory(path, error)) return CannotBeWritten(path, EISDIR);
  const bool is_new = PlaceOf(path) == Place::kFree;
  const std::string parent = fs::path(path).parent_path().string();
  const std::string& needed = !is_new ? path : parent.empty() ? "." : parent;
  if (access(needed.c_str(), is_new ? W_OK | X_OK : W_OK) == 0) {
    return absl::OkStatus();
  }
  return CannotBeWritten(path, errno);
}

absl::Status SaveText(absl::string_view text, const std::string& path) {
  if (IsStandardOutput(path)) return WriteToStandardOutput(text);
  const absl::Status checked = CheckSavable(path);
  if (!checked.ok()) return checked;
  if (PlaceOf(path) == Place::kStream) return WriteInto(path, text);
  const std::string target = BehindLinks(path);
  const std::string successor = absl::StrCat(target, ".", getpid(), ".part");
  const int fd = OpenSuccessor(target, successor);
  if (fd < 0) return WriteInto(target, text);
  int error = WriteAndClose(fd, text);
  if (error == 0 && std::rename(successor.c_str(), target.c_str()) != 0) {
    error = errno;
  }
  if (error == 0) return absl::OkStatus();
  unlink(successor.c_str());
  return CannotBeWritten(path, error);
}

absl::StatusOr<std::string> SaveAsNew(absl::string_view text,
                                      const std::string& stem,
                                      const std::string& ending) {
  std::string path = absl::StrCat(stem, ending);
  for (int i = 2; i <= kSameNamesMax; ++i) {
    const int fd =
        open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (fd < 0 && errno != EEXIST) return CannotBeWritten(path, errno);
    if (fd >= 0) {
      const int error = WriteAndClose(fd, text);
      if (error == 0) return path;
      unlink(path.c_str());
      return CannotBeWritten(path, error);
    }
    const auto there = LoadText(path);
    if (there.ok() && *there == text) return path;
    path = absl::StrCat(stem, "-", i, ending);
  }
  return CannotBeWritten(path, EEXIST);
}

}  // namespace jaco::sim
