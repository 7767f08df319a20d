#include "jaco/jobs/cli/output/log_follower.h"

#include <iterator>
#include <ostream>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {
namespace {

constexpr size_t kUnprintedBytesMax = 64 << 10;
// Cyan, yellow, green, magenta and blue.
constexpr int kLabelColors[] = {36, 33, 32, 35, 34};

}  // namespace

bool LogFollower::Round(const std::vector<cmd::Json>& current,
                        const cmd::Json& allocations, bool is_last) {
  const auto& until = view_.filter.until;
  is_last = is_last || !view_.follow || (until && absl::Now() > *until);
  if (!begun_) {
    for (const cmd::Json& one : allocations.Items()) {
      if (HasEnded(one)) omitted_.insert(one["ID"].Text());
    }
    for (const cmd::Json& one : current) omitted_.erase(one["ID"].Text());
    for (const std::string& id : optional_) omitted_.erase(id);
  }
  bool has_all = false;
  do {
    has_all = true;
    for (const cmd::Json& one : InOrder(allocations)) has_all &= Open(one);
    UpdateSources(allocations, is_last);
    view_.by_allocation ? Concatenate() : Merge(is_last);
    sources_.remove_if([](Source& source) {
      return source.is_final && source.log.IsAtEnd() &&
             source.log.lines().empty();
    });
  } while (!has_all && sources_.empty());
  begun_ = true;
  if (!has_all) {
    failed_ = true;
    Warn("limit", absl::StrCat("only ", kOpenLogsMax,
                               " logs are followed at a time; `jaco alloc logs "
                               "ID` reads any other"));
  }
  return !is_last && client_.world().out->good();
}

bool LogFollower::Open(const cmd::Json& allocation) {
  const std::string id = allocation["ID"].Text();
  if (omitted_.contains(id)) return true;
  for (const auto& [task, state] : allocation["TaskStates"].Members()) {
    if (opened_.contains({id, task})) continue;
    const auto label = labeler_(allocation, task);
    if (!label) continue;
    if (sources_.size() == kOpenLogsMax) return false;
    LogFilter filter = view_.filter;
    if (begun_) filter.tail.reset();
    sources_.push_back({allocation, task, Decorated(*label), filter,
                        OrderedLog(id, task, filter)});
    opened_.emplace(id, task);
    found_ = true;
  }
  return true;
}

std::string LogFollower::Decorated(const std::string& label) {
  if (!view_.prefix) return "";
  const cmd::CliWorld& world = client_.world();
  if (!view_.color || !world.out_is_terminal || world.environment("NO_COLOR") ||
      world.environment("TERM") == "dumb")
    return cmd::ShowBytes(label);
  return absl::StrCat("\x1b[",
                      kLabelColors[colors_used_++ % std::size(kLabelColors)],
                      "m", cmd::ShowBytes(label), "\x1b[0m");
}

// The states are read before the logs, so a final read gets the complete log.
void LogFollower::UpdateSources(const cmd::Json& allocations, bool is_last) {
  std::map<std::string, cmd::Json> by_id;
  for (const cmd::Json& one : allocations.Items())
    by_id[one["ID"].Text()] = one;
  for (Source& source : sources_) {
    source.is_fresh = false;
    if (source.is_final) continue;
    const auto found = by_id.find(source.allocation["ID"].Text());
    source.is_final =
        is_last || found == by_id.end() || HasEnded(found->second);
    // The log of a purged allocation cannot be read any more.
    if (found == by_id.end()) continue;
    source.log.Extend();
    source.log.NoteExits(found->second["TaskStates"][source.task]);
  }
}

void LogFollower::Concatenate() {
  for (Source& source : sources_) {
    while (client_.world().out->good() && Fill(source)) {
      PrintLine(source, source.log.lines().front());
      source.log.lines().pop_front();
    }
  }
  Flush();
}

// A line that was written during this round waits for the next, because a log
// that was read earlier may have got an older line meanwhile.
void LogFollower::Merge(bool is_last) {
  complete_until_.reset();
  std::multimap<absl::Time, Source*> heads;
  const auto add = [&](Source& source) {
    if (Fill(source)) heads.emplace(source.log.lines().front().time, &source);
  };
  for (Source& source : sources_) add(source);
  while (!heads.empty() && client_.world().out->good()) {
    const auto [time, source] = *heads.begin();
    heads.erase(heads.begin());
    if (!is_last && source->is_fresh && complete_until_ &&
        time > *complete_until_)
      continue;
    PrintLine(*source, source->log.lines().front());
    source->log.lines().pop_front();
    add(*source);
  }
  Flush();
}

bool LogFollower::Fill(Source& source) {
  OrderedLog& log = source.log;
  while (log.lines().empty() && !log.IsAtEnd()) {
    const auto outcome = Read(source);
    if (!outcome.error && source.unordered.empty()) continue;
    log.Pause();
    const bool is_optional = optional_.contains(source.allocation["ID"].Text());
    if (!outcome.error ||
        (is_optional && HasCode(outcome, ErrorCode::kNotFound)))
      break;
    failed_ = failed_ || (source.is_final && !is_optional);
    Warn(source.allocation["ID"].Text(),
         absl::StrCat("no log of ", AllocationLabel(source.allocation), ": ",
                      outcome.error->message,
                      source.is_final ? "" : ", retrying"));
  }
  if (source.is_final && log.IsAtEnd()) log.Finish();
  return !log.lines().empty();
}

cmd::CliSession::Outcome LogFollower::Read(Source& source) {
  // Skip an unresponsive node, because each request to it takes seconds to
  // time out.
  Silence& silence = silences_[source.allocation["NodeID"].Text()];
  if (absl::Now() < silence.until) return {.error = silence.error};
  Flush();
  cmd::CliSession::Outcome outcome;
  if (source.unordered.empty()) outcome = source.log.Read(client_);
  const bool is_old = HasCode(outcome, ErrorCode::kConfigMismatch) ||
                      HasCode(outcome, ErrorCode::kValidationFailed);
  if (!source.unordered.empty() || (is_old && !source.log.has_read())) {
    outcome = PrintUnordered(source);
  } else if (!outcome.error) {
    source.is_fresh = true;
    if (const int64_t bytes = source.log.TakeSkippedBytes(); bytes > 0) {
      client_.session().Tell(
          cmd::Line("Warning: ", bytes, " bytes of the log of ",
                    AllocationLabel(source.allocation),
                    " were rotated out before they could be read"));
    }
    if (!complete_until_) complete_until_ = source.log.node_time();
  }
  if (HasCode(outcome, ErrorCode::kPeerUnreachable)) {
    silence = {view_.follow ? absl::Now() + client_.world().retry_for
                            : absl::InfiniteFuture(),
               *outcome.error};
  }
  return outcome;
}

cmd::CliSession::Outcome LogFollower::PrintUnordered(Source& source) {
  if (source.unordered.empty()) {
    WarnOfMissingTimes(source, "its node's agent or the server is too old");
    for (const bool is_stderr : {false, true}) {
      if (source.filter.only == (is_stderr ? "stdout" : "stderr")) continue;
      source.unordered.emplace_back(
          source.allocation["ID"].Text(), source.task,
          TaskLog::Options{is_stderr, source.filter.tail}, source.label);
    }
  }
  cmd::CliSession::Outcome outcome;
  for (TaskLog& log : source.unordered) {
    if (!outcome.error) outcome = log.Print(client_);
    if (source.is_final) log.Finish(client_);
  }
  return outcome;
}

void LogFollower::PrintLine(const Source& source, const LogLine& line) {
  if (!line.has_time) {
    WarnOfMissingTimes(source,
                       "an older version of jaco started the task, the disk "
                       "was full, or their times were rotated out");
  }
  unprinted_ += source.label;
  if (view_.timestamps && line.has_time) {
    unprinted_ += absl::FormatTime("%Y-%m-%dT%H:%M:%E9SZ ", line.time,
                                   absl::UTCTimeZone());
  }
  absl::StrAppend(&unprinted_, line.text, "\n");
  if (unprinted_.size() > kUnprintedBytesMax) Flush();
}

void LogFollower::WarnOfMissingTimes(const Source& source,
                                     absl::string_view why) {
  const bool filters = view_.filter.since || view_.filter.until;
  if (!filters && !view_.timestamps) return;
  const std::string topic = "times of " + source.allocation["ID"].Text();
  if (warned_.contains(topic)) return;
  Warn(topic,
       absl::StrCat("lines of ", AllocationLabel(source.allocation),
                    " have no times, because ", why,
                    filters ? "; they are printed regardless of --since and "
                              "--until"
                            : ""));
}

void LogFollower::Warn(const std::string& topic, const std::string& message) {
  if (!warned_.insert(topic).second) return;
  Flush();
  client_.session().Tell(cmd::Line("Warning: ", message));
}

void LogFollower::Flush() {
  if (!unprinted_.empty()) client_.session().Say(std::exchange(unprinted_, ""));
}

}  // namespace jaco::jobs::cli
