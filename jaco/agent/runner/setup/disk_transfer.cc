#include "jaco/agent/runner/setup/disk_transfer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/env/task_storage.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"

namespace jaco::agent {
namespace {

constexpr Duration kTransferRetryPause = Milliseconds(500);
// A source is given up after this long without progress. The time includes
// stopping its tasks and writing the archive.
constexpr Duration kTransferStallMax = Seconds(15 * 60);
// Each chunk costs several round trips, but must reach the leader before its
// request times out. Chunks grow while they take less than this.
constexpr Duration kChunkTimeWanted = Seconds(1);

}  // namespace

std::vector<std::string> TaskNamesOf(const jobs::Assignment& assignment) {
  std::vector<std::string> names;
  for (const jobs::Task& task : assignment.job().groups(0).tasks()) {
    names.push_back(task.name());
  }
  return names;
}

DiskTransfer::DiskTransfer(const RunnerContext& context,
                           const jobs::Assignment& assignment, Done done)
    : context_(context),
      id_(assignment.id()),
      tasks_(TaskNamesOf(assignment)),
      sources_(assignment.disk_sources().begin(),
               assignment.disk_sources().end()),
      done_(std::move(done)),
      last_progress_(context.outside.clock->Now()),
      timer_(context.outside.loop->After(Duration(), [this] { Continue(); })) {}

const std::string& DiskTransfer::SourceId() const {
  return sources_[source_].allocation_id();
}

void DiskTransfer::Finish(absl::StatusOr<std::string> outcome) {
  std::exchange(done_, nullptr)(std::move(outcome));
}

void DiskTransfer::Continue() {
  if (cancelled_) return Finish(absl::CancelledError("the allocation stopped"));
  if (sources_[source_].host_id() == context_.identity.host_id()) {
    return TakeOver();
  }
  jobs::AgentCall call;
  jobs::AgentRequest& request = *call.mutable_disk_request();
  request.set_allocation_id(SourceId());
  request.mutable_disk()->set_offset(offset_);
  request.mutable_disk()->set_bytes_max(chunk_bytes_);
  context_.agent.Transfer(std::move(call),
                          [this](absl::StatusOr<jobs::Work> response) {
                            OnChunk(std::move(response));
                          });
}

void DiskTransfer::Retry(absl::string_view why) {
  if (context_.outside.clock->Now() - last_progress_ > kTransferStallMax) {
    return SkipSource(why);
  }
  timer_ =
      context_.outside.loop->After(kTransferRetryPause, [this] { Continue(); });
}

void DiskTransfer::SkipSource(absl::string_view why) {
  if (source_ + 1 == sources_.size()) {
    return Finish(absl::StrCat("Starting without the disk of allocation ",
                               SourceId(), ": ", why));
  }
  JACO_RARE("agent: a disk comes from an earlier predecessor");
  ++source_;
  offset_ = 0;
  last_progress_ = context_.outside.clock->Now();
  Continue();
}

// A source whose own transfer was interrupted may have a part of the disk, or
// all of it. That part is moved too, before the next source is tried.
void DiskTransfer::TakeOver() {
  const AllocRunner* source = context_.agent.FindRunner(SourceId());
  if (source != nullptr && !source->IsOver()) {
    return Retry("its tasks are still running");
  }
  context_.outside.storage->TakeOver(
      SourceId(), id_, tasks_,
      [this, whole = source != nullptr &&
                     !source->AwaitsDisk()](const absl::Status& status) {
        if (!status.ok()) return Finish(status);
        if (!whole) return SkipSource("this node no longer has its files");
        JACO_RARE("agent: a sticky disk is taken over");
        Finish("Took over the disk of allocation " + SourceId());
      });
}

void DiskTransfer::OnChunk(absl::StatusOr<jobs::Work> response) {
  const bool is_fast =
      context_.outside.clock->Now() - last_progress_ < kChunkTimeWanted;
  chunk_bytes_ = std::clamp(is_fast ? chunk_bytes_ * 2 : chunk_bytes_ / 2,
                            jobs::kDiskChunkBytesMin, jobs::kDiskChunkBytesMax);
  if (!response.ok()) {
    const absl::Status& error = response.status();
    return CodeOf(error) == ErrorCode::kNotFound ? SkipSource(error.message())
                                                 : Retry(error.message());
  }
  jobs::AgentRequestResult& result = *response->mutable_result();
  // An agent that is too old to export a disk says that the request is invalid.
  if (result.error_code() == ErrorCodeName(ErrorCode::kNotFound) ||
      result.error_code() == ErrorCodeName(ErrorCode::kValidationFailed)) {
    return SkipSource(result.error());
  }
  if (!result.error_code().empty()) return Retry(result.error());
  DiskChunk chunk{offset_, std::move(*result.mutable_data()),
                  result.finished()};
  offset_ += chunk.bytes.size();
  context_.outside.storage->Import(
      id_, std::move(chunk),
      [this, last = result.finished()](const absl::Status& status) {
        if (!status.ok()) return Finish(status);
        last_progress_ = context_.outside.clock->Now();
        if (!last) return Continue();
        JACO_RARE("agent: a disk is copied from another node");
        Finish("Copied the disk of allocation " + SourceId());
      });
}

}  // namespace jaco::agent
