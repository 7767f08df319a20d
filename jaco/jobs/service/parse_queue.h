// Parses job and compose files off the event loop, because a file within the
// limits can take longer than an election timeout.

#ifndef JACO_JOBS_SERVICE_PARSE_QUEUE_H_
#define JACO_JOBS_SERVICE_PARSE_QUEUE_H_

#include <cstddef>
#include <deque>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/disk.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::jobs {

// Must be used on the event loop thread.
class ParseQueue final : public server::Service {
 public:
  static constexpr absl::string_view kName = "parse-queue";
  static constexpr size_t kWaitingMax = 64;
  // Runs on another thread, so it must use nothing but its argument.
  using Parser = absl::StatusOr<std::string> (*)(absl::string_view text);

  explicit ParseQueue(env::Disk* disk) : disk_(disk) {}

  // Replies with the parser's result, or at once with rate_limited.
  void Parse(Parser parser, std::string text, server::Reply<std::string> reply);

 private:
  struct Request {
    Parser parser;
    std::string text;
    server::Reply<std::string> reply;
  };

  void RunFirst();

  env::Disk* const disk_;
  std::deque<Request> waiting_;  // The first one is running.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_PARSE_QUEUE_H_
