#include "jaco/jobs/cli/output/command_frames.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "jaco/cli/command_answer.h"

namespace jaco::jobs::cli {

bool LogFrames::Closes(char c) {
  if (std::exchange(escaped_, false)) return false;
  if (c == '"') in_string_ = !in_string_;
  escaped_ = in_string_ && c == '\\';
  if (in_string_) return false;
  if (c == '{') ++depth_;
  return c == '}' && --depth_ <= 0;
}

std::optional<std::vector<LogFrame>> LogFrames::Take(absl::string_view piece) {
  std::vector<LogFrame> frames;
  for (const char c : piece) {
    if (begun_.size() == kFrameBytesMax) return std::nullopt;
    begun_.push_back(c);
    if (!Closes(c)) continue;
    const auto json = cmd::Json::Parse(std::exchange(begun_, ""));
    LogFrame frame;
    if (!json || (*json)["Offset"].Number() < 0 ||
        !absl::Base64Unescape((*json)["Data"].Text(), &frame.data)) {
      return std::nullopt;
    }
    frame.end = static_cast<uint64_t>((*json)["Offset"].Number());
    frame.broken_off = (*json)["FileEvent"].Text() == "log broken off";
    if (!frame.data.empty()) frames.push_back(std::move(frame));
  }
  return frames;
}

absl::string_view LastLines(absl::string_view text, uint64_t count) {
  size_t start = text.size();
  for (; count > 0 && start > 0; --count) {
    // If there is no newline, npos + 1 wraps around to 0.
    start = start < 2 ? 0 : text.rfind('\n', start - 2) + 1;
  }
  return text.substr(start);
}

}  // namespace jaco::jobs::cli
