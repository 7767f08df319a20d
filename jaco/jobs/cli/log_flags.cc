#include "jaco/jobs/cli/log_flags.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cli/io/time_argument.h"

namespace jaco::jobs::cli {
namespace {

absl::Status ReadTimeFlag(absl::string_view name,
                          const std::optional<std::string>& text,
                          absl::Time now, std::optional<absl::Time>& time) {
  if (text) time = ParseLogTime(*text, now, absl::LocalTimeZone());
  if (!text || time) return absl::OkStatus();
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(name, ": \"", *text,
                                "\" is neither a duration, such as 42m, nor a "
                                "time, such as 2027-01-02T13:23:37Z"));
}

}  // namespace

cmd::Command WithLogFlags(cmd::Command command, LogFlags* flags,
                          const std::string& follow_help) {
  return command.Flag("-f,--follow", &flags->follow, follow_help)
      .Option("-n,--tail", &flags->tail,
              "Start with this many lines from the end of each log, or all")
      .Option("--since", &flags->since,
              "Skip the lines before this time, such as 42m or "
              "2027-01-02T13:23:37Z")
      .Option("--until", &flags->until, "Skip the lines after this time")
      .Flag("-t,--timestamps", &flags->timestamps,
            "Print the time of each line")
      .Flag("--no-log-prefix", &flags->no_prefix,
            "Do not print the source of each line")
      .Flag("--no-color", &flags->no_color,
            "Do not color the prefixes at a terminal (or set $NO_COLOR)");
}

absl::StatusOr<LogView> LogViewOf(const LogFlags& flags, absl::Time now) {
  LogView view = {.follow = flags.follow,
                  .timestamps = flags.timestamps,
                  .prefix = !flags.no_prefix,
                  .color = !flags.no_color};
  LogFilter& filter = view.filter;
  if (flags.tail && *flags.tail != "all" && *flags.tail != "-1" &&
      !absl::SimpleAtoi(*flags.tail, &filter.tail.emplace())) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("--tail: \"", *flags.tail,
                                  "\" is neither a number of lines nor all"));
  }
  absl::Status status = ReadTimeFlag("--since", flags.since, now, filter.since);
  status.Update(ReadTimeFlag("--until", flags.until, now, filter.until));
  if (!status.ok()) return status;
  if (filter.since && filter.until && *filter.since > *filter.until)
    return MakeError(ErrorCode::kValidationFailed, "--since is after --until");
  return view;
}

std::optional<absl::Time> ParseLogTime(const std::string& text, absl::Time now,
                                       absl::TimeZone zone) {
  // Abseil would also accept a sign and infinite values.
  if (text.find_first_of("0123456789") != 0) return std::nullopt;
  absl::Duration duration;
  if (text.find_first_not_of("0123456789.") == std::string::npos &&
      absl::ParseDuration(text + "s", &duration))
    return absl::UnixEpoch() + duration;
  if (absl::ParseDuration(cmd::TimeForServer(text), &duration))
    return now - duration;
  for (const char* format : {"%Y-%m-%d%ET%H:%M:%E*S%Ez", "%Y-%m-%d%ET%H:%M%Ez",
                             "%Y-%m-%d%ET%H:%M:%E*S", "%Y-%m-%d%ET%H:%M",
                             "%Y-%m-%d%ET%H", "%Y-%m-%d"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, zone, &time, nullptr)) return time;
  }
  return std::nullopt;
}

}  // namespace jaco::jobs::cli
