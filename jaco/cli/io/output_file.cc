#include "jaco/cli/io/output_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/memory/memory.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_file_system.h"

namespace jaco::cmd {
namespace {

namespace fs = std::filesystem;

// The maximum number of symbolic links to follow, as in the kernel.
constexpr int kLinksMax = 40;

std::string DirectoryOf(const fs::path& file) {
  return file.has_parent_path() ? file.parent_path().string() : ".";
}

// Resolves symbolic links in `path`, even if the final target does not exist.
absl::StatusOr<std::string> FollowLinks(const std::string& path) {
  fs::path at = path;
  std::error_code ignored;
  for (int i = 0; i < kLinksMax; ++i) {
    if (!fs::is_symlink(at, ignored)) return at.string();
    at = at.parent_path() / fs::read_symlink(at, ignored);
  }
  return env::ErrnoStatus("follow", path, ELOOP);
}

bool IsStandardOutput(const struct stat& info) {
  struct stat out = {};
  return fstat(STDOUT_FILENO, &out) == 0 && out.st_dev == info.st_dev &&
         out.st_ino == info.st_ino;
}

absl::Status CheckAccess(const std::string& path, int mode,
                         absl::string_view operation) {
  if (access(path.c_str(), mode) == 0) return absl::OkStatus();
  return env::ErrnoStatus(operation, path, errno);
}

absl::Status WriteAll(int fd, const std::string& path,
                      absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(fd, bytes.data(), bytes.size());
    if (written >= 0) {
      bytes.remove_prefix(static_cast<size_t>(written));
    } else if (errno != EINTR) {
      return env::ErrnoStatus("write to", path, errno);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<OutputFile> OutputFile::Find(const std::string& path,
                                            std::ostream* out) {
  if (path == "-") return OutputFile(Kind::kStandardOutput, "", out);
  struct stat info = {};
  const bool exists = stat(path.c_str(), &info) == 0;
  if (!fs::path(path).has_filename() || (exists && S_ISDIR(info.st_mode))) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(path, " is not a file name"));
  }
  if (exists && IsStandardOutput(info)) {
    return OutputFile(Kind::kStandardOutput, "", out);
  }
  if (exists && !S_ISREG(info.st_mode)) {
    const absl::Status status = CheckAccess(path, W_OK, "write to");
    if (!status.ok()) return status;
    return OutputFile(Kind::kOther, path, out);
  }
  auto target = FollowLinks(path);
  if (!target.ok()) return target.status();
  const absl::Status status =
      CheckAccess(DirectoryOf(*target), W_OK | X_OK, "write into");
  if (!status.ok()) return status;
  return OutputFile(Kind::kRegular, *std::move(target), out);
}

// A regular file is first written under a unique temporary name in the same
// directory. A fixed name could overwrite one of the user's files.
absl::StatusOr<std::unique_ptr<OutputFile::Writer>> OutputFile::Open() const {
  int fd = -1;
  std::string temporary;
  if (kind_ == Kind::kOther) {
    fd = open(target_.c_str(), O_WRONLY | O_CLOEXEC | O_NOCTTY);
    if (fd < 0) return env::ErrnoStatus("open", target_, errno);
  } else if (kind_ == Kind::kRegular) {
    const std::string directory = DirectoryOf(target_);
    temporary = absl::StrCat(directory, "/.jaco-XXXXXX");
    fd = mkostemp(temporary.data(), O_CLOEXEC);
    if (fd < 0) return env::ErrnoStatus("write into", directory, errno);
  }
  return absl::WrapUnique(new Writer(*this, fd, std::move(temporary)));
}

OutputFile::Writer::~Writer() {
  if (fd_ >= 0) close(fd_);
  if (!temporary_.empty()) unlink(temporary_.c_str());
}

absl::Status OutputFile::Writer::Write(absl::string_view bytes) {
  if (file_.kind_ != Kind::kStandardOutput) {
    return WriteAll(fd_, file_.target_, bytes);
  }
  errno = 0;
  file_.out_->write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  file_.out_->flush();
  if (file_.out_->good()) return absl::OkStatus();
  return env::ErrnoStatus("write to", "standard output", errno);
}

absl::Status OutputFile::Writer::Finish() {
  if (file_.kind_ != Kind::kRegular) return absl::OkStatus();
  if (fsync(fd_) != 0) {
    return env::ErrnoStatus("write to", file_.target_, errno);
  }
  close(std::exchange(fd_, -1));
  env::PosixFileSystem files;
  const absl::Status renamed = files.Rename(temporary_, file_.target_);
  if (!renamed.ok()) return renamed;
  temporary_.clear();
  return files.SyncDirectory(DirectoryOf(file_.target_));
}

absl::Status OutputFile::Write(absl::string_view bytes) const {
  const auto writer = Open();
  if (!writer.ok()) return writer.status();
  absl::Status status = (*writer)->Write(bytes);
  return status.ok() ? (*writer)->Finish() : status;
}

void OutputFile::Remove() const {
  if (kind_ == Kind::kRegular) unlink(target_.c_str());
}

}  // namespace jaco::cmd
