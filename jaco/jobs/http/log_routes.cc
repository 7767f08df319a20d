#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/client/agent_stream.h"
#include "jaco/jobs/http/client/merged_log_route.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::http {
namespace {

struct TaskLogRequest {
  AgentRequest agent_request;
  bool follow = false;
  bool plain = false;
};

absl::StatusOr<TaskLogRequest> LogRequestOf(const net::RouteCall& call) {
  absl::Status status;
  const auto demand = [&status](bool holds, absl::string_view message) {
    if (!holds) status.Update(MakeError(ErrorCode::kValidationFailed, message));
  };
  const std::string task = call.query.First("task").value_or("");
  const std::string type = call.query.First("type").value_or("");
  const std::string origin = call.query.First("origin").value_or("");
  const auto offset = call.query.Number("offset");
  demand(!task.empty(), "must provide task name");
  demand(type == "stdout" || type == "stderr",
         "must provide log type (stdout/stderr)");
  demand(origin.empty() || origin == "start" || origin == "end",
         "origin must be start or end");
  status.Update(net::CheckText(task));
  status.Update(offset.status());
  TaskLogRequest request;
  request.follow = net::FlagOf(call, "follow", &status);
  request.plain = net::FlagOf(call, "plain", &status);
  if (!IsUuid(call.argument)) {
    status.Update(net::NotFound(absl::StrCat(
        "Unknown allocation ", net::QuotedForMessage(call.argument))));
  }
  if (!status.ok()) return status;
  request.agent_request.set_allocation_id(call.argument);
  request.agent_request.set_task(task);
  LogRead& read = *request.agent_request.mutable_log();
  read.set_is_stderr(type == "stderr");
  read.set_offset(offset->value_or(0));
  read.set_from_end(origin == "end");
  read.set_bytes_max(kLogReadBytesMax);
  return request;
}

class TaskLogCursor final : public AgentCursor {
 public:
  explicit TaskLogCursor(TaskLogRequest request)
      : request_(std::move(request)) {}

  bool IsFramed() const override { return !request_.plain; }
  AgentRequest NextRequest() const override { return request_.agent_request; }

  Step Take(const AgentRequestResult& result) override {
    if (!end_) end_ = result.end();
    const uint64_t next = result.offset() + result.data().size();
    request_.agent_request.mutable_log()->set_from_end(false);
    request_.agent_request.mutable_log()->set_offset(next);
    Step step;
    if (!result.data().empty()) step.bytes = Frame(result.data(), "");
    step.pause = result.data().empty() || next >= result.end();
    step.ended = request_.follow ? step.pause && result.finished()
                                 : step.pause || next >= *end_;
    return step;
  }

  std::string BreakOff(const absl::Status& status) const override {
    return Frame(absl::StrCat("\njaco: the log breaks off here: ",
                              absl::Utf8SafeCHexEscape(status.message()), "\n"),
                 "log broken off");
  }

 private:
  std::string Frame(absl::string_view data, absl::string_view event) const {
    if (request_.plain) return std::string(data);
    const LogRead& read = request_.agent_request.log();
    return EncodeLogFrame(
        absl::StrCat("alloc/logs/", request_.agent_request.task(),
                     read.is_stderr() ? ".stderr.0" : ".stdout.0"),
        read.offset(), data, event);
  }

  TaskLogRequest request_;       // Always points at the next chunk.
  std::optional<uint64_t> end_;  // The end of the log at the first read.
};

void ReadTaskLog(net::RouteCall call) {
  if (call.query.First("type") == "merged")
    return ServeMergedLog(std::move(call));
  auto request = LogRequestOf(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  StreamFromAgent(std::move(call),
                  std::make_unique<TaskLogCursor>(*std::move(request)));
}

constexpr net::Route kLogRoutes[] = {
    {"GET", "/v1/client/fs/logs/{id}", net::Access::kReadLogs,
     net::ReadFrom::kLeader, OfRow<Topic::kAllocation, ReadTaskLog>},
};

}  // namespace

absl::Span<const net::Route> RoutesOfLogs() { return kLogRoutes; }

}  // namespace jaco::jobs::http
