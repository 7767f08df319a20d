// An env::Disk without a file system, for jobs that only compute.

#ifndef JACO_KV_SERVICE_TESTING_INLINE_DISK_H_
#define JACO_KV_SERVICE_TESTING_INLINE_DISK_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/disk.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/file_system.h"

namespace jaco::server::testing {

class NoFiles final : public env::FileSystem {
 public:
  absl::StatusOr<std::unique_ptr<env::File>> Open(absl::string_view,
                                                  env::OpenMode) override {
    return None();
  }
  absl::Status Rename(absl::string_view, absl::string_view) override {
    return None();
  }
  absl::Status Remove(absl::string_view) override { return None(); }
  absl::StatusOr<bool> Exists(absl::string_view) override { return None(); }
  absl::StatusOr<uint64_t> FileSize(absl::string_view) override {
    return None();
  }
  absl::Status CreateDirectory(absl::string_view) override { return None(); }
  absl::Status RemoveDirectory(absl::string_view) override { return None(); }
  absl::StatusOr<std::vector<std::string>> List(absl::string_view) override {
    return None();
  }
  absl::Status SyncDirectory(absl::string_view) override { return None(); }
  absl::StatusOr<std::unique_ptr<env::FileLock>> Lock(
      absl::string_view) override {
    return None();
  }

 private:
  static absl::Status None() { return absl::UnimplementedError("no files"); }
};

// Runs each job immediately, and `done` in the next iteration of the event
// loop.
class InlineDisk final : public env::Disk {
 public:
  explicit InlineDisk(env::EventLoop* loop) : loop_(loop) {}

  void Submit(env::Lane /*lane*/, Job job, Done done) override {
    loop_->Post([status = job(files_), done = std::move(done)]() mutable {
      done(std::move(status));
    });
  }

 private:
  env::EventLoop* const loop_;
  NoFiles files_;
};

}  // namespace jaco::server::testing

#endif  // JACO_KV_SERVICE_TESTING_INLINE_DISK_H_
