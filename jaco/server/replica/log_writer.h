// Passes batches of writes to the Raft log. While small batches follow each
// other closely, the event loop appends them itself if the disk supports that.
// All other batches are jobs on the log lane. See decision 0067.

#ifndef JACO_SERVER_REPLICA_LOG_WRITER_H_
#define JACO_SERVER_REPLICA_LOG_WRITER_H_

#include <memory>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/raft/ready.h"
#include "jaco/storage/raft_log.h"

namespace jaco::server {

class LogWriter {
 public:
  using Batch = std::shared_ptr<const std::vector<raft::Persist>>;

  // The log is idle after this long without a write. Its last sync mark is
  // written then.
  static constexpr Duration kIdleAfter = Milliseconds(20);
  // The number of consecutive small batches after which the loop takes over.
  // Changing between the two ways to write costs an extra disk operation.
  static constexpr int kStreakMin = 8;

  // `fail` is called if the log becomes unusable outside of a `Write`.
  LogWriter(const env::Environment& environment,
            std::shared_ptr<storage::RaftLog> log,
            absl::AnyInvocable<void(const absl::Status&)> fail)
      : env_(environment), log_(std::move(log)), fail_(std::move(fail)) {}

  // Passes the result of RaftLog::Write to `done`. The previous write must have
  // finished.
  void Write(Batch batch, env::Disk::Done done);
  // Call this after the last `Write`, and before destruction.
  void Stop();

 private:
  void WriteInJob(Batch batch, env::Disk::Done done);
  void WriteMarkWhenIdle();

  const env::Environment env_;
  const std::shared_ptr<storage::RaftLog> log_;
  absl::AnyInvocable<void(const absl::Status&)> fail_;
  Instant last_write_;
  int streak_ = 0;
  bool stopped_ = false;
  env::TimerId mark_timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_LOG_WRITER_H_
