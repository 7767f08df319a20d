#include "jaco/cmd/sim/setting.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/sim/option_fields.h"

namespace jaco::sim {
namespace {

using TextPair = std::pair<std::string, std::string>;

// Parses a positive duration, truncated to microseconds as in scenario files.
std::optional<Duration> ParseTime(const std::string& text) {
  absl::Duration time;
  if (!absl::ParseDuration(text, &time)) return std::nullopt;
  const int64_t microseconds = absl::ToInt64Microseconds(time);
  if (microseconds <= 0 || time > absl::Hours(24 * 365)) return std::nullopt;
  return Microseconds(microseconds);
}

absl::Status ApplyFaults(const std::string& text, const std::string& value,
                         FaultOptions& faults) {
  if (value == "off") {
    faults = {};
    return absl::OkStatus();
  }
  const TextPair times = absl::StrSplit(value, absl::MaxSplits('/', 1));
  const auto interval = ParseTime(times.first);
  const auto length = ParseTime(times.second);
  if (!interval.has_value() || !length.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--set ", text,
                     ": expected INTERVAL/DURATION, such as 500ms/2s, or off"));
  }
  faults = {*interval, *length};
  return absl::OkStatus();
}

absl::Status UnknownOption(const std::string& text, const std::string& name,
                           absl::Span<const CustomOption> custom,
                           absl::Span<const std::string> supported) {
  std::vector<std::string> names;
  for (const CustomOption& known : custom) names.push_back(known.name);
  names.insert(names.end(), supported.begin(), supported.end());
  if (supported.empty()) {
    for (const OptionField& known : OptionFields()) {
      names.emplace_back(known.name);
    }
    names.push_back(FaultKindNames());
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--set ", text, ": unknown option ", name,
                   "; valid options: ", absl::StrJoin(names, " ")));
}

absl::StatusOr<int64_t> ParseOptionValue(const std::string& text,
                                         const std::string& word, int64_t min,
                                         int64_t max) {
  if (min == 0 && max == 1 && (word == "true" || word == "false")) {
    return word == "true" ? 1 : 0;
  }
  int64_t value = 0;
  if (absl::SimpleAtoi(word, &value) && value >= min && value <= max) {
    return value;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--set ", text, ": not a number from ", min, " to ", max));
}

}  // namespace

absl::Status ApplySetting(const std::string& text, SwarmOptions& options,
                          absl::Span<const CustomOption> custom,
                          absl::Span<const std::string> supported) {
  const TextPair parts = absl::StrSplit(text, absl::MaxSplits('=', 1));
  if (const auto kind = FaultKindOf(parts.first); kind.has_value()) {
    return ApplyFaults(text, parts.second, options.FaultsOf(*kind));
  }
  if (const CustomOption* option = FindCustomOption(custom, parts.first)) {
    const auto value =
        ParseOptionValue(text, parts.second, option->min, option->max);
    if (value.ok()) option->Set(options, *value);
    return value.status();
  }
  const OptionField* field = FindOptionField(parts.first);
  if (field == nullptr)
    return UnknownOption(text, parts.first, custom, supported);
  if (field->name == "walk") {
    return absl::InvalidArgumentError(absl::StrCat(
        "--set ", text, ": use --walk, which also sets related options"));
  }
  const auto value =
      ParseOptionValue(text, parts.second, field->min, field->max);
  if (value.ok()) field->set(options, *value);
  return value.status();
}

}  // namespace jaco::sim
