#include "jaco/jobs/cli/output/command_log.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/cli/output/command_frames.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

// The initial size, maximum size and growth factor of the window that is read
// at the end of a log to find its last lines.
constexpr uint64_t kTailBytesFirst = 16 << 10;
constexpr uint64_t kTailBytesMax = 64 << 20;
constexpr uint64_t kTailGrowth = 16;

}  // namespace

TaskLog::TaskLog(const std::string& allocation_id, const std::string& task,
                 const Options& options, std::string label)
    : target_(PathOf("client/fs/logs", allocation_id,
                     absl::StrCat("?task=", net::PercentEncode(task), "&type=",
                                  options.is_stderr ? "stderr" : "stdout"))),
      label_(std::move(label)),
      tail_(options.tail) {}

cmd::CliSession::Outcome TaskLog::Read(
    JobClient& client, std::optional<uint64_t> window,
    absl::FunctionRef<bool(absl::string_view)> take) {
  LogFrames splitter;
  std::optional<net::ApiError> error;
  const auto take_piece = [&](absl::string_view piece) {
    const auto frames = splitter.Take(piece);
    if (!frames) {
      error = {std::string(ErrorCodeName(ErrorCode::kInternal)),
               "the server's response is not a valid log stream"};
      return false;
    }
    for (const LogFrame& frame : *frames) {
      if (frame.broken_off) {
        error = {std::string(ErrorCodeName(ErrorCode::kPeerUnreachable)),
                 std::string(absl::StripAsciiWhitespace(frame.data))};
        return false;
      }
      offset_ = frame.end;
      if (!take(frame.data)) return false;
    }
    return true;
  };
  auto outcome = client.Call(
      {.method = "GET",
       .target = absl::StrCat(target_, "&origin=", window ? "end" : "start",
                              "&offset=", window.value_or(offset_)),
       .take = take_piece});
  if (error) outcome.error = error;
  return outcome;
}

cmd::CliSession::Outcome TaskLog::PrintTail(JobClient& client) {
  for (uint64_t window = kTailBytesFirst;; window *= kTailGrowth) {
    std::string data;
    auto outcome = Read(client, window, [&](absl::string_view piece) {
      absl::StrAppend(&data, piece);
      return data.size() < window;
    });
    if (outcome.error) return outcome;
    const absl::string_view last = LastLines(data, *tail_);
    if (last.size() >= window && last.size() == data.size() &&
        window < kTailBytesMax) {
      continue;
    }
    tail_.reset();
    Write(client, last);
    return outcome;
  }
}

cmd::CliSession::Outcome TaskLog::Print(JobClient& client) {
  return client.RepeatCall([&] {
    if (tail_) return PrintTail(client);
    return Read(client, std::nullopt,
                [&](absl::string_view data) { return Write(client, data); });
  });
}

bool TaskLog::Write(JobClient& client, absl::string_view data) {
  if (label_.empty()) return client.session().Say(data) == 0;
  std::string text;
  for (const char c : data) {
    if (c != '\n') line_.push_back(c);
    if (c != '\n' && line_.size() < kLogLineBytesMax) continue;
    absl::StrAppend(&text, label_, line_, "\n");
    line_.clear();
  }
  return client.session().Say(text) == 0;
}

void TaskLog::Finish(JobClient& client) {
  if (!line_.empty()) Write(client, "\n");
}

}  // namespace jaco::jobs::cli
