// Reads the lines of one task's stdout and stderr in the order of writing, with
// their times. Each read continues where the last one ended.

#ifndef JACO_JOBS_CLI_OUTPUT_ORDERED_LOG_H_
#define JACO_JOBS_CLI_OUTPUT_ORDERED_LOG_H_

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

struct LogFilter {
  std::string only = {};  // "stdout", "stderr", or empty for both.
  // If set, only this many of the existing lines are read.
  std::optional<uint64_t> tail = {};
  // Lines without a time pass these two.
  std::optional<absl::Time> since = {};
  std::optional<absl::Time> until = {};
};

struct LogLine {
  // Without `has_time`, this is the time of the last line that had one.
  absl::Time time = absl::UnixEpoch();
  bool has_time = false;
  std::string text = {};  // Without the newline.
};

class OrderedLog {
 public:
  OrderedLog(const std::string& allocation_id, const std::string& task,
             LogFilter filter);

  // Makes the next reads go on to the end that the first of them finds.
  void Extend() { remaining_bytes_.reset(); }
  // Ends the reads until the next call of Extend.
  void Pause() { remaining_bytes_ = 0; }
  bool IsAtEnd() const { return remaining_bytes_ == 0 || is_past_until_; }

  // Adds the next page to lines(). Errors are returned but not printed, and the
  // call may be retried.
  cmd::CliSession::Outcome Read(JobClient& client);
  // Does the same for a response. Returns false if the response is invalid.
  bool TakePage(absl::string_view body);
  // Adds the last lines if they did not end with a newline.
  void Finish();

  // Takes the times at which the task has exited from its state. No line goes
  // on across one.
  void NoteExits(const cmd::Json& task);
  // Returns the largest gap between two reads since the last call, in bytes.
  int64_t TakeSkippedBytes() { return std::exchange(skipped_bytes_, 0); }

  std::deque<LogLine>& lines() { return lines_; }
  bool has_read() const { return !cursor_.empty(); }
  // Returns the node's time at the last read.
  absl::Time node_time() const { return node_time_; }

 private:
  std::string NextTarget() const;
  void TakeChunk(absl::string_view data, LogLine& line);
  void Complete(LogLine& line);
  void CompleteIfExited(LogLine& line, absl::Time before);

  const std::string target_;
  const LogFilter filter_;
  std::string cursor_;
  std::optional<int64_t> remaining_bytes_;
  int64_t skipped_bytes_ = 0;
  std::set<absl::Time> exits_;
  bool is_past_until_ = false;
  absl::Time node_time_, last_time_;
  std::array<LogLine, 2> incomplete_;  // Of stdout and of stderr.
  std::deque<LogLine> lines_;
};

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_ORDERED_LOG_H_
