// Parses the response to GET /v1/client/fs/logs, which is a sequence of JSON
// objects.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_FRAMES_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_FRAMES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::jobs::cli {

struct LogFrame {
  std::string data;
  uint64_t end = 0;  // The offset just past the data.
  // True if the server aborted the stream. `data` is then the reason.
  bool broken_off = false;
};

class LogFrames {
 public:
  static constexpr size_t kFrameBytesMax = 4 << 20;

  // Consumes `piece` and returns the non-empty frames that it completes.
  // Returns nullopt if the stream is malformed.
  std::optional<std::vector<LogFrame>> Take(absl::string_view piece);

 private:
  // Consumes `c` and returns true if it closes a top-level object.
  bool Closes(char c);

  std::string begun_;
  int depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
};

// Returns the last `count` lines of `text`. The final line need not end with a
// newline.
absl::string_view LastLines(absl::string_view text, uint64_t count);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_FRAMES_H_
