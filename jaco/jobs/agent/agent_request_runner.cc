#include "jaco/jobs/agent/agent_request_runner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

constexpr size_t kErrandsWaitingMax = 1'024;
// Leaves three calls free for a poll, a report and a lookup.
constexpr int kErrandsUnderWayMax = Servers::kCallsMax - 3;
constexpr Duration kResultTimeout = Seconds(5);

jobs::ErrandResult ResultOf(const jobs::Errand& errand) {
  jobs::ErrandResult result;
  result.set_id(errand.id());
  return result;
}

}  // namespace

void AgentRequestRunner::Add(jobs::Errand errand) {
  if (waiting_.size() == kErrandsWaitingMax) waiting_.pop_front();
  waiting_.push_back(std::move(errand));
  RunNext();
}

void AgentRequestRunner::RunNext() {
  while (!waiting_.empty() && under_way_ < kErrandsUnderWayMax) {
    const jobs::Errand errand = std::move(waiting_.front());
    waiting_.pop_front();
    ++under_way_;
    Run(errand);
  }
}

void AgentRequestRunner::Run(const jobs::Errand& errand) {
  AllocRunner* runner = alloc_table_.Find(errand.allocation_id());
  absl::Status status =
      MakeError(ErrorCode::kValidationFailed,
                "the agent does not support this request; upgrade the agent");
  if (runner == nullptr) {
    status = MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("Unknown allocation \"", errand.allocation_id(), "\" on ",
                     context_.options.facts.name(),
                     ": it has not started, or its files were deleted"));
  } else if (errand.has_log()) {
    return ReadLog(errand, *runner);
  } else if (errand.has_restart()) {
    status = runner->Restart(errand.task());
  } else if (errand.has_signal()) {
    status = runner->Signal(errand.task(), errand.signal());
  }
  Answer(ResultOf(errand), status);
}

// Checks the task's state before reading. If the task was already dead then,
// the log is complete.
void AgentRequestRunner::ReadLog(const jobs::Errand& errand,
                                 const AllocRunner& runner) {
  jobs::ErrandResult result = ResultOf(errand);
  const jobs::TaskState* task = runner.FindTask(errand.task());
  if (task == nullptr) {
    return Answer(
        std::move(result),
        MakeError(ErrorCode::kNotFound,
                  absl::StrCat("unknown task name \"", errand.task(), "\"")));
  }
  result.set_finished(task->phase() == jobs::TASK_PHASE_DEAD);
  const jobs::LogRead& read = errand.log();
  context_.outside.processes->ReadLog(
      errand.allocation_id(), errand.task(),
      {.is_stderr = read.is_stderr(),
       .offset = read.offset(),
       .from_end = read.from_end(),
       .bytes_max = std::min(read.bytes_max(), jobs::kLogReadBytesMax)},
      [this, result = std::move(result)](
          absl::StatusOr<env::LogPiece> piece) mutable {
        if (piece.ok()) {
          result.set_data(std::move(piece->data));
          result.set_offset(piece->offset);
          result.set_end(piece->end);
        }
        Answer(std::move(result), piece.status());
      });
}

void AgentRequestRunner::Answer(jobs::ErrandResult result,
                                const absl::Status& status) {
  if (!status.ok()) {
    result.set_error_code(std::string(ErrorCodeName(CodeOf(status))));
    result.set_error(EventText(status.message()));
  }
  jobs::AgentCall call;
  *call.mutable_result() = std::move(result);
  server_selector_.Call(std::move(call), kResultTimeout,
                        [this](const absl::StatusOr<jobs::Work>& /*answer*/) {
                          --under_way_;
                          RunNext();
                        });
}

}  // namespace jaco::agent
