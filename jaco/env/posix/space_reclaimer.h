// Frees the disk space of large deleted files gradually. Freeing it at once
// delays the syncs of the Raft log, above all if the file system is mounted
// with `discard`.

#ifndef JACO_ENV_POSIX_SPACE_RECLAIMER_H_
#define JACO_ENV_POSIX_SPACE_RECLAIMER_H_

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

#include "jaco/env/posix/descriptor.h"

namespace jaco::env {

// Truncates deleted files in steps, on a thread of its own. It never changes a
// file that has a name, or that any process has open. Thread-safe.
class SpaceReclaimer {
 public:
  // Steps are larger while much space is waiting to be freed.
  static constexpr int64_t kStepBytesMin = int64_t{1} << 20;
  // Beyond these limits, further files are freed at once.
  static constexpr int64_t kPendingBytesMax = int64_t{1} << 30;
  static constexpr int kPendingFilesMax = 64;

  // Calls `pause` before each step. Delays nothing on a file system with less
  // free space than `free_bytes_min`.
  SpaceReclaimer(std::function<void()> pause, uint64_t free_bytes_min);
  // Waits until all files are freed.
  ~SpaceReclaimer();

  // Returns the instance that PosixFileSystem uses. It is never destroyed.
  static SpaceReclaimer& Shared();

  // Closes `file`. If that would free much space, the thread frees it instead.
  void Close(Descriptor file);

 private:
  struct DeletedFile {
    Descriptor descriptor;
    int64_t bytes = 0;
  };

  void Run();
  void Shrink(DeletedFile file, int64_t step_bytes);

  const std::function<void()> pause_;
  const uint64_t free_bytes_min_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<DeletedFile> pending_;
  int64_t pending_bytes_ = 0;  // Includes the file that is being truncated.
  bool stopping_ = false;
  std::thread thread_;  // Starts with the first file.
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_SPACE_RECLAIMER_H_
