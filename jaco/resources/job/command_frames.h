// The answer to GET /v1/client/fs/logs: objects of JSON, one behind the other.

#ifndef JACO_RESOURCES_JOB_COMMAND_FRAMES_H_
#define JACO_RESOURCES_JOB_COMMAND_FRAMES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::cmd {

struct LogFrame {
  std::string data;
  uint64_t end = 0;         // the offset behind the data
  bool broken_off = false;  // the data is the server's reason for that
};

class LogFrames {
 public:
  static constexpr size_t kFrameBytesMax = 4 << 20;

  // The frames with data that `piece` completes. nullopt: these are no frames.
  std::optional<std::vector<LogFrame>> Take(absl::string_view piece);

 private:
  // Whether `c` is the last character of an object.
  bool Closes(char c);

  std::string begun_;
  int depth_ = 0;
  bool in_string_ = false;
  bool escaped_ = false;
};

// The last `count` lines of `text`; the last one may lack its line feed.
absl::string_view LastLines(absl::string_view text, uint64_t count);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_FRAMES_H_
