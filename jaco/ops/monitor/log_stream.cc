#include "jaco/ops/monitor/log_stream.h"

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/log_level.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

// Returns the part of `text` before `mark`, and removes that part and `mark`
// from `text`.
absl::string_view CutUpTo(absl::string_view mark, absl::string_view* text) {
  const size_t end = text->find(mark);
  if (end == text->npos) return "";
  const absl::string_view part = text->substr(0, end);
  text->remove_prefix(end + mark.size());
  return part;
}

// Converts a line "TIME LEVEL subsystem: message" to the JSON format of Nomad's
// logger.
std::string AsJson(const LogLine& line) {
  absl::string_view text = line.text;
  const absl::string_view time = CutUpTo(" ", &text);
  text = absl::StripLeadingAsciiWhitespace(text);
  CutUpTo(" ", &text);
  text = absl::StripLeadingAsciiWhitespace(text);
  const absl::string_view subsystem = CutUpTo(": ", &text);
  return json::serialize(
      json::object{{"@level", Text(LogLevelName(line.level))},
                   {"@message", Text(text)},
                   {"@module", Text(subsystem)},
                   {"@timestamp", Text(time)}});
}

std::string LogStreamFrame(absl::string_view lines) {
  return json::serialize(json::object{{"Data", Text(absl::Base64Escape(lines))},
                                      {"FileEvent", "log"}});
}

class LogStream final : public BodyStream {
 public:
  LogStream(LogTail* tail, LogStreamRequest request)
      : tail_(tail), request_(request) {}

  std::optional<std::string> Next(Ready ready) override {
    // Register before reading, so that a line logged in between is not missed.
    watch_ = tail_->Watch(std::move(ready));
    std::string bytes = greeted_ || request_.plain ? "" : Heartbeat();
    greeted_ = true;
    const std::string lines = Lines();
    if (lines.empty()) return bytes;
    absl::StrAppend(&bytes, request_.plain ? lines : LogStreamFrame(lines));
    return bytes;
  }

  std::string Heartbeat() override { return request_.plain ? "" : "{}"; }

 private:
  std::string Lines() {
    const LogPage page =
        tail_->Read({.after = after_,
                     .least = request_.least,
                     .limit = after_ == 0 ? kLogStreamHistory : kLogLinesMax});
    after_ = page.next;
    std::string lines;
    if (page.lost > 0) {
      absl::StrAppend(&lines, "[WARN] ", page.lost, " lines are lost\n");
    }
    for (const LogLine& line : page.lines) {
      absl::StrAppend(&lines, request_.json ? AsJson(line) : line.text, "\n");
    }
    return lines;
  }

  LogTail* const tail_;
  const LogStreamRequest request_;
  LogTail::Watcher watch_;
  uint64_t after_ = 0;
  bool greeted_ = false;
};

}  // namespace

absl::StatusOr<LogStreamRequest> ReadLogStreamRequest(const Query& query) {
  const auto level = ReadLogLevel(query);
  const auto plain = query.Flag("plain");
  const auto json = query.Flag("log_json");
  absl::Status status = level.status();
  status.Update(plain.status());
  status.Update(json.status());
  if (!status.ok()) return status;
  return LogStreamRequest{.least = *level, .plain = *plain, .json = *json};
}

std::unique_ptr<BodyStream> StreamLog(LogTail* tail, LogStreamRequest request) {
  return std::make_unique<LogStream>(tail, request);
}

}  // namespace jaco::net
