#ifndef JACO_ENV_POSIX_POSIX_FILE_SYSTEM_H_
#define JACO_ENV_POSIX_POSIX_FILE_SYSTEM_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/env/file_system.h"

namespace jaco::env {

// The files of the host. Created files have mode 0600. Any thread.
class PosixFileSystem final : public FileSystem {
 public:
  // Called after each sync of a file, on the thread that synced it.
  using SyncObserver = std::function<void(absl::string_view path, Duration)>;

  // Call this before other threads use the file system.
  void ObserveSyncs(SyncObserver observer) { observer_ = std::move(observer); }

  absl::StatusOr<std::unique_ptr<File>> Open(absl::string_view path,
                                             OpenMode mode) override;
  absl::Status Rename(absl::string_view from, absl::string_view to) override;
  absl::Status Remove(absl::string_view path) override;
  absl::StatusOr<bool> Exists(absl::string_view path) override;
  absl::StatusOr<uint64_t> FileSize(absl::string_view path) override;
  absl::Status CreateDirectory(absl::string_view path) override;
  absl::Status RemoveDirectory(absl::string_view path) override;
  absl::StatusOr<std::vector<std::string>> List(
      absl::string_view directory) override;
  absl::Status SyncDirectory(absl::string_view directory) override;
  absl::StatusOr<std::unique_ptr<FileLock>> Lock(
      absl::string_view path) override;
  absl::Status AwaitAppends(absl::string_view directory) override;

 private:
  SyncObserver observer_;
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_POSIX_FILE_SYSTEM_H_
