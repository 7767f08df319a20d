// Reads one log of one task incrementally. Each read continues at the offset
// where the last one ended, so no output is lost or duplicated if a server
// fails.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_LOG_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_LOG_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// The maximum length of a line that has a label or a time. Longer lines are
// split.
inline constexpr size_t kLogLineBytesMax = 64 << 10;

class TaskLog {
 public:
  struct Options {
    bool is_stderr = false;
    // If set, the first read returns only this many lines.
    std::optional<uint64_t> tail;
  };

  // If `label` is not empty, output is buffered by line and each line is
  // prefixed with the label.
  TaskLog(const std::string& allocation_id, const std::string& task,
          const Options& options, std::string label = "");
  // Reads any route that sends such frames. `target` must have a query.
  TaskLog(std::string target, std::optional<uint64_t> tail)
      : target_(std::move(target)), tail_(tail) {}

  // Makes later reads use `target`, from the current offset.
  void set_target(std::string target) { target_ = std::move(target); }

  // Prints the output that is new since the last call. Errors are returned but
  // not printed, and the call may be retried.
  cmd::CliSession::Outcome Print(JobClient& client);
  // Prints the buffered last line if it did not end with a newline.
  void Finish(JobClient& client);

 private:
  // Passes `take` the data from `offset_` onward, or the last `window` bytes if
  // `window` is set.
  cmd::CliSession::Outcome Read(
      JobClient& client, std::optional<uint64_t> window,
      absl::FunctionRef<bool(absl::string_view)> take);
  cmd::CliSession::Outcome PrintTail(JobClient& client);
  bool Write(JobClient& client, absl::string_view data);

  std::string target_;
  const std::string label_;
  std::optional<uint64_t> tail_;
  uint64_t offset_ = 0;
  std::string line_;  // The incomplete current line.
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_LOG_H_
