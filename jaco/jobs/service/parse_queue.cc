#include "jaco/jobs/service/parse_queue.h"

#include <memory>
#include <utility>

#include "jaco/base/error.h"

namespace jaco::jobs {

void ParseQueue::Parse(Parser parser, std::string text,
                       server::Reply<std::string> reply) {
  if (waiting_.size() >= kWaitingMax) {
    return reply(MakeError(ErrorCode::kRateLimited,
                           "too many files are being parsed; try again"));
  }
  waiting_.push_back({parser, std::move(text), std::move(reply)});
  if (waiting_.size() == 1) RunFirst();
}

// Submits one file at a time, so that password checks, which share the lane,
// do not wait for the whole queue.
void ParseQueue::RunFirst() {
  const auto result = std::make_shared<absl::StatusOr<std::string>>();
  disk_->Submit(
      env::Lane::kCompute,
      [result, parser = waiting_.front().parser,
       text = std::move(waiting_.front().text)](env::FileSystem&) {
        *result = parser(text);
        return absl::OkStatus();
      },
      [this, result](const absl::Status&) {
        server::Reply<std::string> reply = std::move(waiting_.front().reply);
        waiting_.pop_front();
        if (!waiting_.empty()) RunFirst();
        reply(std::move(*result));
      });
}

}  // namespace jaco::jobs
