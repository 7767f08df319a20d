#ifndef JACO_ENV_POSIX_RING_DISK_H_
#define JACO_ENV_POSIX_RING_DISK_H_

#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/env/disk.h"
#include "jaco/env/file_system.h"
#include "jaco/env/posix/posix_disk.h"

namespace jaco::env {

class PosixEventLoop;

// A PosixDisk that also supports Append, through io_uring and direct I/O. Where
// the kernel or the file system refuses those, appends fail with kUnavailable.
class RingDisk final : public Disk {
 public:
  // The arguments must outlive the disk, and the loop must not run afterwards.
  RingDisk(PosixEventLoop* loop, FileSystem* file_system);
  // Also waits for an append in progress.
  ~RingDisk() override;

  void Submit(Lane lane, Job job, Done done) override;
  bool CanAppend() const override;
  void Append(const LogAppend& append, Done done) override;
  // Makes CanAppend return false from now on.
  void StopAppending() { may_append_ = false; }

 private:
  class Ring;

  void OnAppended(absl::Status status);

  PosixEventLoop* const loop_;
  PosixDisk threads_;
  bool may_append_ = true;
  int log_jobs_ = 0;  // In `threads_`.
  Done appended_;     // Set while an append is in progress.
  std::vector<std::pair<Job, Done>> held_;  // Log jobs that wait for it.
  std::unique_ptr<Ring> ring_;              // Created by the first append.
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_RING_DISK_H_
