#include "jaco/jobs/http/client/agent_stream.h"

#include <limits>
#include <optional>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/net/api/body_stream.h"

namespace jaco::jobs::http {
namespace {

// The polling interval for a log or file that has no new bytes.
constexpr Duration kChunkPause = Milliseconds(250);
// A stream is aborted after this many consecutive failures, which take at
// least ten seconds.
constexpr int kChunkFailuresMax = 40;

// Requests each chunk after the previous one has been sent to the client.
// Callbacks hold weak pointers, so the fetcher is destroyed when the client
// disconnects.
class ChunkFetcher final : public std::enable_shared_from_this<ChunkFetcher> {
 public:
  // `jobs` must outlive this object.
  ChunkFetcher(Jobs* jobs, std::unique_ptr<AgentCursor> cursor)
      : jobs_(jobs), cursor_(std::move(cursor)) {}

  const AgentCursor& cursor() const { return *cursor_; }
  // Returns true if the last chunk has arrived.
  bool HasAll() const { return step_.ended && !step_.broken; }
  bool HasSentAll() const { return HasAll() && step_.bytes.empty(); }

  void Take(const AgentRequestResult& result) {
    failures_ = 0;
    step_ = cursor_->Take(result);
  }

  std::optional<std::string> Next(net::BodyStream::Ready ready) {
    // Clear the callback, so that a synchronous response does not invoke it.
    // The loop has two steps because such a response may be followed by a
    // pause.
    ready_ = nullptr;
    for (int step = 0;
         step < 2 && step_.bytes.empty() && !step_.ended && !busy_; ++step) {
      busy_ = true;
      std::exchange(step_.pause, false) ? Pause() : Ask();
    }
    if (!step_.bytes.empty()) return std::exchange(step_.bytes, "");
    if (step_.ended) return std::nullopt;
    ready_ = std::move(ready);
    return "";
  }

 private:
  // Routes have no timers, so this sleeps by waiting for an index that is never
  // reached. If the wait is rejected, the connection's next heartbeat resumes
  // the stream.
  void Pause() {
    jobs_->Await(
        {Topic::kAllocation, cursor_->NextRequest().allocation_id()},
        std::numeric_limits<uint64_t>::max(), kChunkPause, /*stale=*/true,
        [weak = weak_from_this()](const absl::StatusOr<uint64_t>& waited) {
          const auto self = weak.lock();
          if (self == nullptr) return;
          self->busy_ = waited.ok();
          if (waited.ok()) self->Ask();
        });
  }

  void Ask() {
    jobs_->Send(cursor_->NextRequest(),
                [weak = weak_from_this()](
                    const absl::StatusOr<AgentRequestResult>& result) {
                  const auto self = weak.lock();
                  if (self == nullptr) return;
                  result.ok() ? self->Take(*result)
                              : self->Miss(result.status());
                  self->busy_ = false;
                  if (auto ready = std::exchange(self->ready_, nullptr))
                    ready();
                });
  }

  // Handles a failed read by retrying, because elections and agent restarts are
  // temporary.
  void Miss(const absl::Status& status) {
    step_.pause = true;
    if (CodeOf(status) != ErrorCode::kNotFound &&
        ++failures_ < kChunkFailuresMax) {
      return;
    }
    step_ = {.bytes = cursor_->BreakOff(status), .ended = true, .broken = true};
  }

  Jobs* const jobs_;
  const std::unique_ptr<AgentCursor> cursor_;
  AgentCursor::Step step_;
  net::BodyStream::Ready ready_;
  int failures_ = 0;
  bool busy_ = false;  // True while waiting for a response.
};

class ChunkStream final : public net::BodyStream {
 public:
  explicit ChunkStream(std::shared_ptr<ChunkFetcher> fetcher)
      : fetcher_(std::move(fetcher)) {}

  std::optional<std::string> Next(Ready ready) override {
    return fetcher_->Next(std::move(ready));
  }
  std::string Heartbeat() override {
    return fetcher_->cursor().IsFramed() ? "{}" : "";
  }
  bool IsBroken() const override {
    return fetcher_->cursor().IsDownload() && !fetcher_->HasSentAll();
  }

 private:
  const std::shared_ptr<ChunkFetcher> fetcher_;
};

net::HttpResponse ChunkResponse(const std::shared_ptr<ChunkFetcher>& fetcher) {
  net::HttpResponse response;
  if (!fetcher->cursor().IsFramed())
    response.content_type = "text/plain; charset=utf-8";
  // Keep browsers from interpreting a task's output as HTML.
  response.headers.emplace_back("X-Content-Type-Options", "nosniff");
  if (fetcher->HasAll()) {
    response.body = fetcher->Next(nullptr).value_or("");
  } else {
    response.stream = std::make_unique<ChunkStream>(fetcher);
  }
  return response;
}

}  // namespace

void StreamFromAgent(net::RouteCall call, std::unique_ptr<AgentCursor> cursor) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const auto fetcher = std::make_shared<ChunkFetcher>(jobs, std::move(cursor));
  jobs->Send(
      fetcher->cursor().NextRequest(),
      std::move(call.answer)
          .Then<AgentRequestResult>([fetcher](const AgentRequestResult& first) {
            fetcher->Take(first);
            return ChunkResponse(fetcher);
          }));
}

}  // namespace jaco::jobs::http
