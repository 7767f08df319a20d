// A file system in which one file cannot be opened, as after EIO or EMFILE.

#ifndef JACO_STORAGE_TESTING_UNOPENABLE_FILE_SYSTEM_H_
#define JACO_STORAGE_TESTING_UNOPENABLE_FILE_SYSTEM_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"

namespace jaco::sim {

class UnopenableFileSystem final : public env::FileSystem {
 public:
  // The errors that the real file system returns for EIO and EMFILE.
  static std::vector<absl::Status> Errors() {
    return {absl::DataLossError("Input/output error"),
            absl::InternalError("Too many open files")};
  }

  // `files` must outlive this object.
  explicit UnopenableFileSystem(env::FileSystem& files) : files_(files) {}

  // Makes Open return `error` for `path`, and succeed for all other files.
  void Refuse(std::string path, absl::Status error) {
    refused_ = std::move(path);
    error_ = std::move(error);
  }

  absl::StatusOr<std::unique_ptr<env::File>> Open(absl::string_view path,
                                                  env::OpenMode mode) override {
    if (path == refused_) return error_;
    return files_.Open(path, mode);
  }
  absl::Status Rename(absl::string_view from, absl::string_view to) override {
    return files_.Rename(from, to);
  }
  absl::Status Remove(absl::string_view path) override {
    return files_.Remove(path);
  }
  absl::StatusOr<bool> Exists(absl::string_view path) override {
    return files_.Exists(path);
  }
  absl::StatusOr<uint64_t> FileSize(absl::string_view path) override {
    return files_.FileSize(path);
  }
  absl::Status CreateDirectory(absl::string_view path) override {
    return files_.CreateDirectory(path);
  }
  absl::Status RemoveDirectory(absl::string_view path) override {
    return files_.RemoveDirectory(path);
  }
  absl::StatusOr<std::vector<std::string>> List(
      absl::string_view directory) override {
    return files_.List(directory);
  }
  absl::Status SyncDirectory(absl::string_view directory) override {
    return files_.SyncDirectory(directory);
  }
  absl::StatusOr<std::unique_ptr<env::FileLock>> Lock(
      absl::string_view path) override {
    return files_.Lock(path);
  }

 private:
  env::FileSystem& files_;
  std::string refused_;
  absl::Status error_;
};

}  // namespace jaco::sim

#endif  // JACO_STORAGE_TESTING_UNOPENABLE_FILE_SYSTEM_H_
