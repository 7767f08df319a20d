// A thread-safe wrapper for a file system that is not thread-safe.

#ifndef JACO_SIM_CLUSTER_KV_TESTING_LOCKED_FILE_SYSTEM_H_
#define JACO_SIM_CLUSTER_KV_TESTING_LOCKED_FILE_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"

namespace jaco::kv {

// `Mutex` must have lock() and unlock(). Close all files and locks before
// destroying the wrapper.
template <typename Mutex>
class LockedFileSystem final : public env::FileSystem {
 public:
  explicit LockedFileSystem(env::FileSystem& fs) : fs_(fs) {}

  absl::StatusOr<std::unique_ptr<env::File>> Open(absl::string_view path,
                                                  env::OpenMode mode) override {
    return Locked([&]() -> absl::StatusOr<std::unique_ptr<env::File>> {
      auto file = fs_.Open(path, mode);
      if (!file.ok()) return file.status();
      return std::make_unique<File>(*this, *std::move(file));
    });
  }
  absl::Status Rename(absl::string_view from, absl::string_view to) override {
    return Locked([&] { return fs_.Rename(from, to); });
  }
  absl::Status Remove(absl::string_view path) override {
    return Locked([&] { return fs_.Remove(path); });
  }
  absl::StatusOr<bool> Exists(absl::string_view path) override {
    return Locked([&] { return fs_.Exists(path); });
  }
  absl::StatusOr<uint64_t> FileSize(absl::string_view path) override {
    return Locked([&] { return fs_.FileSize(path); });
  }
  absl::Status CreateDirectory(absl::string_view path) override {
    return Locked([&] { return fs_.CreateDirectory(path); });
  }
  absl::Status RemoveDirectory(absl::string_view path) override {
    return Locked([&] { return fs_.RemoveDirectory(path); });
  }
  absl::StatusOr<std::vector<std::string>> List(
      absl::string_view directory) override {
    return Locked([&] { return fs_.List(directory); });
  }
  absl::Status SyncDirectory(absl::string_view directory) override {
    return Locked([&] { return fs_.SyncDirectory(directory); });
  }
  absl::StatusOr<std::unique_ptr<env::FileLock>> Lock(
      absl::string_view path) override {
    return Locked([&] { return fs_.Lock(path); });
  }

 private:
  class File final : public env::File {
   public:
    File(LockedFileSystem& fs, std::unique_ptr<env::File> file)
        : fs_(fs), file_(std::move(file)) {}
    ~File() override {
      fs_.Locked([&] { file_ = nullptr; });
    }

    absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size,
                                  char* out) override {
      return fs_.Locked([&] { return file_->ReadAt(offset, size, out); });
    }
    absl::Status WriteAt(uint64_t offset, absl::string_view data) override {
      return fs_.Locked([&] { return file_->WriteAt(offset, data); });
    }
    absl::Status Sync() override {
      return fs_.Locked([&] { return file_->Sync(); });
    }
    absl::Status Truncate(uint64_t size) override {
      return fs_.Locked([&] { return file_->Truncate(size); });
    }
    absl::Status Preallocate(uint64_t size) override {
      return fs_.Locked([&] { return file_->Preallocate(size); });
    }
    absl::StatusOr<uint64_t> Size() override {
      return fs_.Locked([&] { return file_->Size(); });
    }

   private:
    LockedFileSystem& fs_;
    std::unique_ptr<env::File> file_;
  };

  template <typename Call>
  auto Locked(Call call) {
    mutex_.lock();
    struct Unlock {
      Mutex& mutex;
      ~Unlock() { mutex.unlock(); }
    } unlock{mutex_};
    return call();
  }

  env::FileSystem& fs_;
  Mutex mutex_;
};

}  // namespace jaco::kv

#endif  // JACO_SIM_CLUSTER_KV_TESTING_LOCKED_FILE_SYSTEM_H_
