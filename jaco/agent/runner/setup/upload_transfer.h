// Gives a task the files and the image that a client has uploaded for it.

#ifndef JACO_AGENT_RUNNER_SETUP_UPLOAD_TRANSFER_H_
#define JACO_AGENT_RUNNER_SETUP_UPLOAD_TRANSFER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/runner/runner_context.h"
#include "jaco/base/time.h"

namespace jaco::agent {

// Downloads only the blobs that the node lacks, and waits for those that
// another task is downloading. Must be used on the event loop thread. Destroy
// it only once it has finished, or when the agent shuts down.
class UploadTransfer {
 public:
  // kInvalidArgument means that a retry cannot help.
  using Done = absl::AnyInvocable<void(absl::Status)>;

  // Starts the transfer for the task at position `task`. `context` must outlive
  // this object. `done` is called once, from the event loop, and may destroy
  // this object.
  UploadTransfer(const RunnerContext& context,
                 const jobs::Assignment& assignment, int task, Done done);
  ~UploadTransfer() { context_.outside.loop->Cancel(timer_); }
  UploadTransfer(const UploadTransfer&) = delete;
  UploadTransfer& operator=(const UploadTransfer&) = delete;

  // Makes the transfer finish with kCancelled after its current step.
  void Cancel() { cancelled_ = true; }

 private:
  const std::string& digest() const { return uploads_[upload_].digests[blob_]; }
  void Finish(absl::Status status);
  void ContinueAfter(Duration pause);
  void Continue();
  void ClaimBlob();
  void ReleaseBlob();
  void NextBlob();
  void RequestChunk();
  void OnChunk(absl::StatusOr<jobs::Work> response);
  void Install();

  const RunnerContext& context_;
  const std::string id_;
  const std::string task_;
  const std::vector<UploadSpec> uploads_;
  Done done_;
  size_t upload_ = 0;
  size_t blob_ = 0;
  bool has_claim_ = false;  // True if digest() is in the agent's downloads.
  uint64_t offset_ = 0;
  Instant last_progress_;
  bool cancelled_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_SETUP_UPLOAD_TRANSFER_H_
