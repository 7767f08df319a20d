#include <limits>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/net/api/body_stream.h"

namespace jaco::net {
namespace {

// The polling interval for a log that has no new output.
constexpr Duration kLogPause = Milliseconds(250);
// A log stream is aborted after this many consecutive failures, which take at
// least ten seconds.
constexpr int kLogFailuresMax = 40;

struct TaskLogRequest {
  jobs::AgentRequest agent_request;
  bool follow = false;
  bool plain = false;
};

absl::StatusOr<TaskLogRequest> LogRequestOf(const RouteCall& call) {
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
  status.Update(CheckText(task));
  status.Update(offset.status());
  TaskLogRequest request;
  request.follow = FlagOf(call, "follow", &status);
  request.plain = FlagOf(call, "plain", &status);
  if (!IsUuid(call.argument)) {
    status.Update(NotFound(
        absl::StrCat("Unknown allocation ", QuotedForMessage(call.argument))));
  }
  if (!status.ok()) return status;
  request.agent_request.set_allocation_id(call.argument);
  request.agent_request.set_task(task);
  jobs::LogRead& read = *request.agent_request.mutable_log();
  read.set_is_stderr(type == "stderr");
  read.set_offset(offset->value_or(0));
  read.set_from_end(origin == "end");
  read.set_bytes_max(jobs::kLogReadBytesMax);
  return request;
}

// Fetches a log from an agent, requesting each chunk after the previous one has
// been sent to the client. Callbacks hold weak pointers, so the fetcher is
// destroyed when the client disconnects.
class LogFetcher final : public std::enable_shared_from_this<LogFetcher> {
 public:
  // `jobs` must outlive this object. `first` is the agent's response to
  // `request`.
  LogFetcher(server::Jobs* jobs, TaskLogRequest request,
             const jobs::AgentRequestResult& first)
      : jobs_(jobs), request_(std::move(request)), end_(first.end()) {
    Take(first);
  }

  bool plain() const { return request_.plain; }
  // Returns true if the next chunk is the last one.
  bool ended() const { return ended_; }

  std::optional<std::string> Next(BodyStream::Ready ready) {
    // Clear the callback, so that a synchronous response does not invoke it.
    // The loop has two steps because such a response may be followed by a
    // pause.
    ready_ = nullptr;
    for (int step = 0; step < 2 && piece_.empty() && !ended_ && !busy_;
         ++step) {
      busy_ = true;
      std::exchange(pause_, false) ? Pause() : Ask();
    }
    if (!piece_.empty()) return std::exchange(piece_, "");
    if (ended_) return std::nullopt;
    ready_ = std::move(ready);
    return "";
  }

 private:
  // Routes have no timers, so this sleeps by waiting for an index that is never
  // reached. If the wait is rejected, the connection's next heartbeat resumes
  // the stream.
  void Pause() {
    jobs_->Await(
        {Topic::kAllocation, request_.agent_request.allocation_id()},
        std::numeric_limits<uint64_t>::max(), kLogPause, /*stale=*/true,
        [weak = weak_from_this()](const absl::StatusOr<uint64_t>& waited) {
          const auto self = weak.lock();
          if (self == nullptr) return;
          self->busy_ = waited.ok();
          if (waited.ok()) self->Ask();
        });
  }

  void Ask() {
    jobs_->Send(request_.agent_request,
                [weak = weak_from_this()](
                    const absl::StatusOr<jobs::AgentRequestResult>& result) {
                  const auto self = weak.lock();
                  if (self == nullptr) return;
                  result.ok() ? self->Take(*result)
                              : self->Miss(result.status());
                  self->busy_ = false;
                  if (auto ready = std::exchange(self->ready_, nullptr))
                    ready();
                });
  }

  void Take(const jobs::AgentRequestResult& result) {
    failures_ = 0;
    const uint64_t next = result.offset() + result.data().size();
    request_.agent_request.mutable_log()->set_from_end(false);
    request_.agent_request.mutable_log()->set_offset(next);
    if (!result.data().empty()) {
      piece_ = plain() ? result.data() : Frame(result.data(), "");
    }
    pause_ = result.data().empty() || next >= result.end();
    ended_ =
        request_.follow ? pause_ && result.finished() : pause_ || next >= end_;
  }

  // Handles a failed read by retrying, because elections and agent restarts are
  // temporary. The HTTP status has already been sent, so a final failure is
  // reported in the body.
  void Miss(const absl::Status& status) {
    pause_ = true;
    if (CodeOf(status) != ErrorCode::kNotFound &&
        ++failures_ < kLogFailuresMax) {
      return;
    }
    ended_ = true;
    const std::string line =
        absl::StrCat("\njaco: the log breaks off here: ",
                     absl::Utf8SafeCHexEscape(status.message()), "\n");
    piece_ = plain() ? line : Frame(line, "log broken off");
  }

  std::string Frame(absl::string_view data, absl::string_view event) const {
    const jobs::LogRead& read = request_.agent_request.log();
    return EncodeLogFrame(
        absl::StrCat("alloc/logs/", request_.agent_request.task(),
                     read.is_stderr() ? ".stderr.0" : ".stdout.0"),
        read.offset(), data, event);
  }

  server::Jobs* const jobs_;
  TaskLogRequest request_;  // Always points at the next chunk.
  const uint64_t end_;      // The end of the log when the request arrived.
  std::string piece_;
  BodyStream::Ready ready_;
  int failures_ = 0;
  bool busy_ = false;   // True while waiting for a response.
  bool pause_ = false;  // True to pause before the next request.
  bool ended_ = false;
};

class TaskLogStream final : public BodyStream {
 public:
  explicit TaskLogStream(std::shared_ptr<LogFetcher> fetcher)
      : fetcher_(std::move(fetcher)) {}

  std::optional<std::string> Next(Ready ready) override {
    return fetcher_->Next(std::move(ready));
  }
  std::string Heartbeat() override { return fetcher_->plain() ? "" : "{}"; }

 private:
  const std::shared_ptr<LogFetcher> fetcher_;
};

HttpResponse LogResponse(std::shared_ptr<LogFetcher> fetcher) {
  HttpResponse response;
  if (fetcher->plain()) response.content_type = "text/plain; charset=utf-8";
  // Keep browsers from interpreting a task's output as HTML.
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  if (fetcher->ended()) {
    response.body = fetcher->Next(nullptr).value_or("");
  } else {
    response.stream = std::make_unique<TaskLogStream>(std::move(fetcher));
  }
  return response;
}

// Fetches the first chunk before starting the response, so that a failure can
// still be returned as an HTTP error.
void ReadTaskLog(RouteCall call) {
  server::Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const auto request = LogRequestOf(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  jobs->Send(request->agent_request,
             std::move(call.answer)
                 .Then<jobs::AgentRequestResult>(
                     [jobs, request = *request](
                         const jobs::AgentRequestResult& first) {
                       return LogResponse(
                           std::make_shared<LogFetcher>(jobs, request, first));
                     }));
}

constexpr Route kLogRoutes[] = {
    {"GET", "/v1/client/fs/logs/{id}", Access::kReadLogs, ReadFrom::kLeader,
     OfRow<Topic::kAllocation, ReadTaskLog>},
};

}  // namespace

absl::Span<const Route> RoutesOfLogs() { return kLogRoutes; }

}  // namespace jaco::net
