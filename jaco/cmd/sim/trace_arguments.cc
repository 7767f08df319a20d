#include "jaco/cmd/sim/trace_arguments.h"

#include <optional>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"

namespace jaco::sim {
namespace {

std::optional<EventKind> KindOf(absl::string_view name) {
  for (int i = 0; i < kEventKinds; ++i) {
    const auto kind = static_cast<EventKind>(i);
    if (EventKindName(kind) == name) return kind;
  }
  return std::nullopt;
}

std::string AllKinds() {
  std::string names;
  for (int i = 0; i < kEventKinds; ++i) {
    absl::StrAppend(&names, " ", EventKindName(static_cast<EventKind>(i)));
  }
  return names;
}

}  // namespace

void TraceArguments::AddTo(cmd::CommandParser& parser) {
  parser.Add("--node", &nodes_, "Trace only these nodes, such as 1,3");
  parser.Add("--kind", &kinds_,
             "Trace only these kinds of lines, such as frame,state");
  parser.Add("--track", &tracks_,
             "Trace only clients and objects with these words in their names, "
             "such as 'client 2,lease'");
  parser.Add("--from", &from_,
             "Start the trace at this simulated second, such as 3.25");
  parser.Add("--until", &until_, "End the trace at this simulated second");
}

absl::StatusOr<TraceFilter> TraceArguments::Filter(int nodes) const {
  TraceFilter filter;
  for (const absl::string_view text :
       absl::StrSplit(nodes_, ',', absl::SkipEmpty())) {
    int node = 0;
    if (!absl::SimpleAtoi(text, &node) || node < 0 || node > nodes) {
      return absl::InvalidArgumentError(
          absl::StrCat("--node ", nodes_, ": nodes are 1 to ", nodes,
                       ", or 0 for the simulator itself"));
    }
    filter.nodes.insert(static_cast<NodeNumber>(node));
  }
  for (const absl::string_view text :
       absl::StrSplit(kinds_, ',', absl::SkipEmpty())) {
    const auto kind = KindOf(text);
    if (!kind.has_value()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--kind ", kinds_, ": unknown kind ", text,
                       "; valid kinds:", AllKinds()));
    }
    filter.kinds.insert(*kind);
  }
  for (const absl::string_view text :
       absl::StrSplit(tracks_, ',', absl::SkipWhitespace())) {
    filter.tracks.emplace_back(absl::StripAsciiWhitespace(text));
  }
  absl::Status status = ParseMoment("--from", from_, &filter.from);
  status.Update(ParseMoment("--until", until_, &filter.until));
  if (!status.ok()) return status;
  if (filter.from > filter.until) {
    return absl::InvalidArgumentError(
        absl::StrCat("--from ", from_, " is after --until ", until_));
  }
  return filter;
}

absl::StatusOr<Duration> ParseSeconds(const std::string& text) {
  constexpr absl::Duration kMost = absl::Hours(24 * 365 * 100);
  absl::Duration duration;
  const bool parsed = absl::ParseDuration(text, &duration) ||
                      absl::ParseDuration(text + "s", &duration);
  if (!parsed || duration < absl::ZeroDuration() || duration > kMost) {
    return absl::InvalidArgumentError(
        absl::StrCat(text, ": invalid time; use a value such as 3.25 or 10m"));
  }
  return Nanoseconds(absl::ToInt64Nanoseconds(duration));
}

absl::Status ParseMoment(absl::string_view option, const std::string& text,
                         Instant* moment) {
  if (text.empty()) return absl::OkStatus();
  const auto seconds = ParseSeconds(text);
  if (!seconds.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(option, " ", seconds.status().message()));
  }
  *moment = Instant() + *seconds;
  return absl::OkStatus();
}

}  // namespace jaco::sim
