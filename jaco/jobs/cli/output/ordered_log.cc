#include "jaco/jobs/cli/output/ordered_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_log.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {

OrderedLog::OrderedLog(const std::string& allocation_id,
                       const std::string& task, LogFilter filter)
    : target_(PathOf(
          "client/fs/logs", allocation_id,
          absl::StrCat("?task=", net::PercentEncode(task), "&type=merged",
                       filter.only.empty() ? "" : "&only=", filter.only))),
      filter_(std::move(filter)) {}

std::string OrderedLog::NextTarget() const {
  if (has_read())
    return absl::StrCat(target_, "&cursor=", net::PercentEncode(cursor_));
  std::string target = target_;
  if (filter_.tail) absl::StrAppend(&target, "&tail=", *filter_.tail);
  if (filter_.since > absl::UnixEpoch())
    absl::StrAppend(&target, "&since=", absl::ToUnixNanos(*filter_.since));
  return target;
}

cmd::CliSession::Outcome OrderedLog::Read(JobClient& client) {
  auto outcome = client.Repeat({.method = "GET", .target = NextTarget()});
  if (!outcome.error && !TakePage(outcome.body)) {
    outcome.error = {std::string(ErrorCodeName(ErrorCode::kInternal)),
                     "the server's response is not a valid log"};
  }
  return outcome;
}

bool OrderedLog::TakePage(absl::string_view body) {
  const cmd::Json page = cmd::Json::Parse(body).value_or(cmd::Json());
  if (page["Cursor"].Text().empty()) return false;
  if (has_read() && page["Skipped"].Number() > 0) {
    skipped_bytes_ = std::max(skipped_bytes_, page["Skipped"].Number());
    Finish();
  }
  cursor_ = page["Cursor"].Text();
  node_time_ = absl::FromUnixNanos(page["Now"].Nanoseconds());
  int64_t bytes = 0;
  for (const cmd::Json& chunk : page["Chunks"].Items()) {
    std::string data;
    if (!absl::Base64Unescape(chunk["Data"].Text(), &data)) return false;
    bytes += static_cast<int64_t>(data.size());
    LogLine& line = incomplete_[chunk["Stream"].Text() == "stderr" ? 1 : 0];
    const int64_t unix_ns = chunk["Time"].Nanoseconds();
    CompleteIfExited(line, absl::FromUnixNanos(unix_ns));
    line.has_time = unix_ns > 0;
    if (line.has_time) last_time_ = absl::FromUnixNanos(unix_ns);
    line.time = last_time_;
    TakeChunk(data, line);
  }
  // A task that writes faster than this client reads must not prolong a round.
  const int64_t remaining = std::min(
      page["Remaining"].Number(), remaining_bytes_.value_or(INT64_MAX) - bytes);
  remaining_bytes_ = bytes == 0 ? 0 : std::max<int64_t>(remaining, 0);
  if (page["Remaining"].Number() == 0) {
    for (LogLine& line : incomplete_) CompleteIfExited(line, node_time_);
  }
  return true;
}

void OrderedLog::TakeChunk(absl::string_view data, LogLine& line) {
  while (!data.empty()) {
    const size_t size = std::min(
        {data.find('\n'), data.size(), kLogLineBytesMax - line.text.size()});
    line.text.append(data.data(), size);
    data.remove_prefix(size);
    if (data.empty()) return;
    if (data.front() == '\n') data.remove_prefix(1);
    Complete(line);
  }
}

void OrderedLog::Complete(LogLine& line) {
  LogLine whole = {line.time, line.has_time, std::exchange(line.text, "")};
  if (filter_.until && whole.time > *filter_.until) {
    is_past_until_ = true;
  } else if (!whole.has_time || !filter_.since ||
             whole.time >= *filter_.since) {
    lines_.push_back(std::move(whole));
  }
}

void OrderedLog::NoteExits(const cmd::Json& task) {
  exits_.clear();
  for (const cmd::Json& event : task["Events"].Items()) {
    // Events have whole milliseconds.
    if (event["Type"].Text() == "Terminated")
      exits_.insert(cmd::TimeOf(event["Time"]) + absl::Milliseconds(1));
  }
}

void OrderedLog::CompleteIfExited(LogLine& line, absl::Time before) {
  const auto exit = exits_.lower_bound(line.time);
  if (!line.text.empty() && line.has_time && exit != exits_.end() &&
      *exit < before)
    Complete(line);
}

void OrderedLog::Finish() {
  if (is_past_until_) return;
  const size_t first = incomplete_[1].time < incomplete_[0].time ? 1 : 0;
  for (const size_t stream : {first, 1 - first}) {
    if (!incomplete_[stream].text.empty()) Complete(incomplete_[stream]);
  }
}

}  // namespace jaco::jobs::cli
