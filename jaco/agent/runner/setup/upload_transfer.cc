#include "jaco/agent/runner/setup/upload_transfer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::agent {
namespace {

constexpr Duration kBlobClaimPause = Milliseconds(50);
constexpr Duration kBlobRetryPause = Milliseconds(500);
// After this long without a chunk, the task's restart policy decides.
constexpr Duration kBlobStallMax = Seconds(300);
// The restore of a snapshot brings back jobs first, and then their chunks.
constexpr Duration kBlobMissingMax = Seconds(10);

std::vector<UploadSpec> UploadSpecsOf(const jobs::Job& job, int task) {
  std::vector<UploadSpec> specs;
  for (const jobs::Upload& upload : job.groups(0).tasks(task).uploads()) {
    specs.push_back({upload.kind() == jobs::Upload::KIND_IMAGE,
                     {upload.digests().begin(), upload.digests().end()},
                     upload.destination(),
                     std::string(jobs::NamespaceOf(job.id()))});
  }
  return specs;
}

}  // namespace

UploadTransfer::UploadTransfer(const RunnerContext& context,
                               const jobs::Assignment& assignment, int task,
                               Done done)
    : context_(context),
      id_(assignment.id()),
      task_(assignment.job().groups(0).tasks(task).name()),
      uploads_(UploadSpecsOf(assignment.job(), task)),
      done_(std::move(done)) {
  ContinueAfter(Duration());
}

void UploadTransfer::Finish(absl::Status status) {
  ReleaseBlob();
  std::exchange(done_, nullptr)(std::move(status));
}

void UploadTransfer::ContinueAfter(Duration pause) {
  timer_ = context_.outside.loop->After(pause, [this] { Continue(); });
}

void UploadTransfer::Continue() {
  if (cancelled_) return Finish(absl::CancelledError("the task stopped"));
  if (upload_ == uploads_.size()) return Finish(absl::OkStatus());
  if (blob_ == uploads_[upload_].digests.size()) return Install();
  has_claim_ ? RequestChunk() : ClaimBlob();
}

void UploadTransfer::ClaimBlob() {
  has_claim_ = context_.agent.BlobDownloads().insert(digest()).second;
  if (!has_claim_) {
    JACO_RARE("agent: a task waits for the download of another task");
    return ContinueAfter(kBlobClaimPause);
  }
  offset_ = 0;
  last_progress_ = context_.outside.clock->Now();
  context_.outside.storage->PinBlob(
      id_, digest(), [this](const absl::StatusOr<bool>& is_here) {
        if (!is_here.ok()) return Finish(is_here.status());
        *is_here ? NextBlob() : Continue();
      });
}

void UploadTransfer::ReleaseBlob() {
  if (std::exchange(has_claim_, false)) {
    context_.agent.BlobDownloads().erase(digest());
  }
}

void UploadTransfer::NextBlob() {
  ReleaseBlob();
  ++blob_;
  Continue();
}

void UploadTransfer::RequestChunk() {
  jobs::AgentCall call;
  jobs::BlobRead& read = *call.mutable_blob_read();
  read.set_allocation_id(id_);
  read.set_digest(digest());
  read.set_offset(offset_);
  context_.agent.Transfer(std::move(call),
                          [this](absl::StatusOr<jobs::Work> response) {
                            OnChunk(std::move(response));
                          });
}

void UploadTransfer::OnChunk(absl::StatusOr<jobs::Work> response) {
  const auto fail = [this](const auto&... why) {
    Finish(absl::UnavailableError(
        absl::StrCat("cannot download ", digest(), ": ", why...)));
  };
  const Duration stalled = context_.outside.clock->Now() - last_progress_;
  if (response.ok() && stalled > kBlobMissingMax &&
      response->result().error_code() == ErrorCodeName(ErrorCode::kNotFound)) {
    return fail(response->result().error(), "; run `jaco apply` again");
  }
  // After a refusal, the next poll normally stops the allocation.
  if (response.ok() && response->result().data().empty()) {
    response = absl::UnavailableError(response->result().error());
  }
  if (!response.ok()) {
    return stalled > kBlobStallMax ? fail(response.status().message())
                                   : ContinueAfter(kBlobRetryPause);
  }
  jobs::AgentRequestResult& result = *response->mutable_result();
  DiskChunk chunk{offset_, std::move(*result.mutable_data()),
                  result.finished()};
  offset_ += chunk.bytes.size();
  context_.outside.storage->WriteBlob(
      id_, digest(), std::move(chunk),
      [this, last = result.finished()](const absl::Status& status) {
        if (!status.ok()) return Finish(status);
        last_progress_ = context_.outside.clock->Now();
        last ? NextBlob() : Continue();
      });
}

void UploadTransfer::Install() {
  context_.outside.storage->InstallUpload(id_, task_, uploads_[upload_],
                                          [this](const absl::Status& status) {
                                            if (!status.ok())
                                              return Finish(status);
                                            ++upload_;
                                            blob_ = 0;
                                            Continue();
                                          });
}

}  // namespace jaco::agent
