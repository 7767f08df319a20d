#include "jaco/agent/exec_requests.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/draw_seed.h"
#include "jaco/jobs/exec/volume_actions.h"

namespace jaco::agent {

void ExecRequests::Add(const jobs::AgentRequest& request,
                       const VolumeKeeper* volumes) {
  if (request.exec().kind() == jobs::ExecStep::KIND_OPEN)
    return Answer(request.id(), request.exec().volume_directory().empty()
                                    ? Open(request)
                                    : OpenVolume(request.exec(), volumes));
  relay_.Serve(request.exec(), [this, id = request.id()](Result result) {
    Answer(id, std::move(result));
  });
}

ExecRequests::Result ExecRequests::Open(const jobs::AgentRequest& request) {
  const AllocRunner* const runner = alloc_table_.Find(request.allocation_id());
  auto stream = runner == nullptr ? nullptr : runner->Exec(request.task());
  if (stream == nullptr) {
    return MakeError(
        ErrorCode::kConflict,
        absl::StrCat("task \"", request.task(), "\" is not running"));
  }
  return Relay(std::move(stream));
}

ExecRequests::Result ExecRequests::OpenVolume(const jobs::ExecStep& step,
                                              const VolumeKeeper* volumes) {
  const std::string& directory = step.volume_directory();
  const std::string& action = step.volume_action();
  if (volumes == nullptr || !jobs::IsVolumeAction(action) ||
      !(action == jobs::kImportAction ? volumes->IsImporting(directory)
                                      : volumes->IsReadable(directory))) {
    return MakeError(ErrorCode::kConflict,
                     "the volume is not ready on its node; try again");
  }
  auto stream = context_.outside.processes->ExecInVolume(
      context_.outside.storage->VolumePath(directory), action);
  if (stream != nullptr) return Relay(std::move(stream));
  return MakeError(ErrorCode::kConflict,
                   "the node cannot start a process for the volume");
}

ExecRequests::Result ExecRequests::Relay(
    std::unique_ptr<env::ByteStream> stream) {
  jobs::AgentRequestResult result;
  result.set_offset(env::DrawSeed(*context_.outside.entropy));
  const absl::Status opened = relay_.Open(result.offset(), std::move(stream));
  if (!opened.ok()) return opened;
  return result;
}

void ExecRequests::Answer(uint64_t id, Result result) {
  // The server repeats a step whose result is dropped.
  constexpr size_t kResultsMax = 4 * jobs::ExecRelay::kSessionsMax;
  if (results_.size() == kResultsMax) results_.pop_front();
  jobs::AgentRequestResult& sent = *results_.emplace_back().mutable_result();
  if (result.ok()) {
    sent = *std::move(result);
  } else {
    sent.set_error_code(std::string(ErrorCodeName(CodeOf(result.status()))));
    sent.set_error(EventText(result.status().message()));
  }
  sent.set_id(id);
  SendNext();
}

void ExecRequests::SendNext() {
  constexpr Duration kTimeout = Seconds(5);
  if (results_.empty() || std::exchange(sending_, true)) return;
  server_selector_.Call(std::move(results_.front()), kTimeout,
                        [this](const absl::StatusOr<jobs::Work>& /*answer*/) {
                          sending_ = false;
                          SendNext();
                        });
  results_.pop_front();
}

}  // namespace jaco::agent
