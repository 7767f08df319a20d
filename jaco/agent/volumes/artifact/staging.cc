#include "jaco/agent/volumes/artifact/staging.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/volumes/file_tree.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

// Measuring a large tree takes at most one part in this many of the time.
constexpr int64_t kSizeCheckShare = 10;

bool IsDiskFull(const std::string& path) {
  constexpr uint64_t kFreeBytesMin = 256 << 10;
  struct statvfs disk = {};
  return statvfs(path.c_str(), &disk) == 0 &&
         (disk.f_bavail * disk.f_frsize < kFreeBytesMin ||
          (disk.f_files > 0 && disk.f_favail == 0));
}

}  // namespace

Staging::Staging(std::string path, const ArtifactLimits& limits,
                 const std::atomic<bool>* cancelled)
    : path_(std::move(path)),
      limits_(limits),
      cancelled_(cancelled),
      deadline_(clock_.Now() + limits.timeout) {}

Staging::~Staging() { RemoveTree(path_); }

absl::Status Staging::Create() const {
  for (const std::string& path : {path_, path_ + "/" + kStagedTree}) {
    const absl::Status made = MakePrivateDirectory(path);
    if (!made.ok()) return made;
    if (geteuid() == 0 && lchown(path.c_str(), kFetchUser, kFetchUser) != 0) {
      return env::ErrnoStatus("change the owner of", path, errno);
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> Staging::Run(ToolCall call) {
  call.directory = path_;
  if (geteuid() == 0) call.user = kFetchUser;
  // The extra byte lets CheckSize see that a file was cut off.
  call.file_bytes_max = limits_.bytes_max + 1;
  auto output = RunWatchedTool(call, [this] { return Watch(); });
  if (const absl::Status size = CheckSize(); !size.ok()) return size;
  // curl does not say why a write failed.
  if (absl::IsUnknown(output.status()) && IsDiskFull(path_)) {
    return env::ErrnoStatus("write to", "the node's disk", ENOSPC);
  }
  return output;
}

absl::Status Staging::Watch() {
  if (*cancelled_) return absl::CancelledError("the download was cancelled");
  const Instant now = clock_.Now();
  if (now >= deadline_) {
    return absl::DeadlineExceededError(absl::StrCat(
        "timed out after ",
        absl::FormatDuration(absl::Nanoseconds(limits_.timeout.nanoseconds())),
        " (agent_artifact_timeout)"));
  }
  if (now < next_size_check_) return absl::OkStatus();
  const absl::Status status = CheckSize();
  next_size_check_ = now + (clock_.Now() - now) * kSizeCheckShare;
  return status;
}

absl::Status Staging::CheckSize() const {
  uint64_t bytes = 0;
  uint64_t files = 0;
  const env::Descriptor top = env::OpenDirectoryAt(AT_FDCWD, path_);
  return WalkTree(top.get(), [&](const TreeEntry& entry) {
    bytes += static_cast<uint64_t>(entry.info.st_size);
    if (bytes > limits_.bytes_max) {
      return absl::InvalidArgumentError(absl::StrCat(
          "larger than ", limits_.bytes_max >> 20, " MiB (agent_artifact_mb)"));
    }
    if (++files <= limits_.files_max) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("more than ", limits_.files_max, " files"));
  });
}

}  // namespace jaco::agent
