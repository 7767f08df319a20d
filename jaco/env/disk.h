#ifndef JACO_ENV_DISK_H_
#define JACO_ENV_DISK_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"

namespace jaco::env {

// Independent queues of disk work; in production a thread each. kCompute is for
// what takes a processor for long, and no file: passwords. kKeys is where the
// key store lives, kKeysFlush where its rows become durable.
enum class Lane { kLog, kApply, kSnapshot, kCompute, kKeys, kKeysFlush };
inline constexpr int kLaneCount = 6;

// A write to the end of a preallocated log file. It also describes the bytes
// around `data`, so that a disk can write whole blocks without reading them.
struct LogAppend {
  static constexpr size_t kBlockBytes = 4096;
  static constexpr size_t kDataBytesMax = size_t{64} << 10;

  File* file = nullptr;
  uint64_t offset = 0;
  absl::string_view data;
  // The content of the file from a block boundary up to `offset`. It is shorter
  // than two blocks, and includes every byte that has not been synced.
  absl::string_view preceding;
  // The size of the file, which holds only zeros from `offset` on.
  uint64_t file_size = 0;
};

// Blocking work off the loop. Twins: PosixDisk, SimDisk.
class Disk {
 public:
  using Job = absl::AnyInvocable<absl::Status(FileSystem&)>;
  using Done = absl::AnyInvocable<void(absl::Status)>;

  virtual ~Disk() = default;

  // Runs `job` after every job submitted to `lane` before it, then `done` on
  // the loop with what `job` returned. Within a lane the `done`s run in order;
  // between lanes there is no order. A job must not touch what the loop thread
  // uses; it owns or shares what it needs. When the server goes down, jobs that
  // have not begun and `done`s that have not run are destroyed unrun.
  // Loop thread.
  virtual void Submit(Lane lane, Job job, Done done) = 0;

  // Returns true if this disk supports Append and Lane::kLog is idle. Until it
  // submits more work, the loop may then use what that lane's jobs use.
  virtual bool CanAppend() const { return false; }
  // Makes `append.preceding` and `append.data` durable without waking a thread.
  // Requires CanAppend(). Later jobs of Lane::kLog start after `done` has run,
  // and `done` must keep the file and the bytes alive. The status kUnavailable
  // means that a job must write the same bytes instead. Any other error is that
  // of a failed sync.
  virtual void Append(const LogAppend& /*append*/, Done done) {
    done(absl::UnavailableError("this disk runs only jobs"));
  }
};

}  // namespace jaco::env

#endif  // JACO_ENV_DISK_H_
