// Gives an allocation the sticky or migrating disk of its predecessor.

#ifndef JACO_AGENT_RUNNER_SETUP_DISK_TRANSFER_H_
#define JACO_AGENT_RUNNER_SETUP_DISK_TRANSFER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/base/time.h"
#include "jaco/jobs/model/disk_chunk.h"

namespace jaco::agent {

std::vector<std::string> TaskNamesOf(const jobs::Assignment& assignment);

// Tries the assignment's disk sources in order. Must be used on the event loop
// thread. Destroy it only once it has finished, or when the agent shuts down.
class DiskTransfer {
 public:
  // Receives a description of the outcome, which may be that no source had a
  // disk, or an error if this node could not store the disk.
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;

  // Starts the transfer. `context` must outlive this object. `done` is called
  // once, from the event loop, and may destroy this object.
  DiskTransfer(const RunnerContext& context, const jobs::Assignment& assignment,
               Done done);
  ~DiskTransfer() { context_.outside.loop->Cancel(timer_); }
  DiskTransfer(const DiskTransfer&) = delete;
  DiskTransfer& operator=(const DiskTransfer&) = delete;

  // Makes the transfer finish after its current step, normally with kCancelled.
  void Cancel() { cancelled_ = true; }

 private:
  const std::string& SourceId() const;
  void Finish(absl::StatusOr<std::string> outcome);
  void Continue();
  void Retry(absl::string_view why);
  void SkipSource(absl::string_view why);
  void TakeOver();
  void OnChunk(absl::StatusOr<jobs::Work> response);

  const RunnerContext& context_;
  const std::string id_;
  const std::vector<std::string> tasks_;
  const std::vector<jobs::DiskSource> sources_;
  Done done_;
  size_t source_ = 0;
  uint64_t offset_ = 0;
  uint32_t chunk_bytes_ = jobs::kDiskChunkBytesMin;
  Instant last_progress_;
  bool cancelled_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SETUP_DISK_TRANSFER_H_
