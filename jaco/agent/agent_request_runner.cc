#include "jaco/agent/agent_request_runner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/image_keeper.h"
#include "jaco/base/error.h"
#include "jaco/jobs/inspect/inspector.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

constexpr size_t kQueuedRequestsMax = 1'024;
constexpr Duration kResultTimeout = Seconds(5);

jobs::AgentRequestResult ResultOf(const jobs::AgentRequest& agent_request) {
  jobs::AgentRequestResult result;
  result.set_id(agent_request.id());
  return result;
}

}  // namespace

void AgentRequestRunner::Add(jobs::AgentRequest agent_request) {
  if (waiting_.size() == kQueuedRequestsMax) waiting_.pop_front();
  waiting_.push_back(std::move(agent_request));
  RunNext();
}

void AgentRequestRunner::RunNext() {
  while (!waiting_.empty() && under_way_ < Servers::kResultsMax) {
    const jobs::AgentRequest agent_request = std::move(waiting_.front());
    waiting_.pop_front();
    ++under_way_;
    Run(agent_request);
  }
}

void AgentRequestRunner::Run(const jobs::AgentRequest& agent_request) {
  if (agent_request.has_create_volume() || agent_request.has_delete_volume()) {
    return ChangeVolume(agent_request);
  }
  if (agent_request.has_image() && context_.agent.Images() != nullptr) {
    return context_.agent.Images()->Serve(
        agent_request.image(), [this, result = ResultOf(agent_request)](
                                   const images::Response& response) mutable {
          result.set_data(response.SerializeAsString());
          Answer(std::move(result), absl::OkStatus());
        });
  }
  AllocRunner* runner = alloc_table_.Find(agent_request.allocation_id());
  if (agent_request.has_inspect() && context_.outside.inspector != nullptr &&
      (runner != nullptr || agent_request.allocation_id().empty())) {
    return Inspect(agent_request);
  }
  absl::Status status =
      MakeError(ErrorCode::kValidationFailed,
                "the agent does not support this request; upgrade the agent");
  if (runner == nullptr) {
    status = MakeError(
        ErrorCode::kNotFound,
        absl::StrCat("Unknown allocation \"", agent_request.allocation_id(),
                     "\" on ", context_.options.facts.name(),
                     ": it has not started, or its files were deleted"));
  } else if (agent_request.has_log()) {
    return ReadLog(agent_request, *runner);
  } else if (agent_request.has_disk()) {
    return ReadDisk(agent_request);
  } else if (agent_request.has_restart()) {
    status = agent_request.all_tasks() ? runner->RestartAll()
                                       : runner->Restart(agent_request.task());
  } else if (agent_request.has_signal()) {
    status = runner->Signal(agent_request.task(), agent_request.signal());
  }
  Answer(ResultOf(agent_request), status);
}

// Checks the task's state before reading. If the task was already dead then,
// the log is complete.
void AgentRequestRunner::ReadLog(const jobs::AgentRequest& agent_request,
                                 const AllocRunner& runner) {
  jobs::AgentRequestResult result = ResultOf(agent_request);
  const jobs::TaskState* task = runner.FindTask(agent_request.task());
  if (task == nullptr) {
    return Answer(std::move(result),
                  MakeError(ErrorCode::kNotFound,
                            absl::StrCat("unknown task name \"",
                                         agent_request.task(), "\"")));
  }
  result.set_finished(task->phase() == jobs::TASK_PHASE_DEAD);
  const jobs::LogRead& read = agent_request.log();
  context_.outside.processes->ReadLog(
      agent_request.allocation_id(), agent_request.task(),
      {.is_stderr = read.is_stderr(),
       .offset = read.offset(),
       .from_end = read.from_end(),
       .bytes_max = std::min(read.bytes_max(), jobs::kLogReadBytesMax)},
      [this,
       result = std::move(result)](absl::StatusOr<LogPiece> piece) mutable {
        if (piece.ok()) {
          result.set_data(std::move(piece->data));
          result.set_offset(piece->offset);
          result.set_end(piece->end);
        }
        Answer(std::move(result), piece.status());
      });
}

void AgentRequestRunner::ReadDisk(const jobs::AgentRequest& agent_request) {
  alloc_table_.ExportDisk(agent_request.allocation_id(), agent_request.disk(),
                          [this, result = ResultOf(agent_request)](
                              absl::StatusOr<DiskChunk> chunk) mutable {
                            if (chunk.ok()) {
                              result.set_data(std::move(chunk->bytes));
                              result.set_offset(chunk->offset);
                              result.set_finished(chunk->last);
                            }
                            Answer(std::move(result), chunk.status());
                          });
}

void AgentRequestRunner::Inspect(const jobs::AgentRequest& agent_request) {
  context_.outside.inspector->Serve(
      agent_request.allocation_id(), agent_request.inspect(),
      [this, result = ResultOf(agent_request)](
          const absl::StatusOr<std::string>& data) mutable {
        if (data.ok()) result.set_data(*data);
        Answer(std::move(result), data.status());
      });
}

// An allocation that the servers consider lost may still use a volume.
void AgentRequestRunner::ChangeVolume(const jobs::AgentRequest& agent_request) {
  TaskStorage& storage = *context_.outside.storage;
  const bool creates = agent_request.has_create_volume();
  const std::string& id = creates ? agent_request.create_volume().id()
                                  : agent_request.delete_volume();
  jobs::AgentRequestResult result = ResultOf(agent_request);
  result.set_data(storage.VolumePath(id));
  const auto answer = [this, result](const absl::Status& status) {
    Answer(result, status);
  };
  if (creates) {
    storage.MakeVolume(VolumeSpecOf(agent_request.create_volume()), answer);
  } else if (alloc_table_.UsesVolume(id)) {
    answer(MakeError(ErrorCode::kConflict,
                     absl::StrCat("a task on ", context_.options.facts.name(),
                                  " still uses volume ", id,
                                  "; try again when it has stopped")));
  } else {
    storage.DeleteVolume(id, answer);
  }
}

void AgentRequestRunner::Answer(jobs::AgentRequestResult result,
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
