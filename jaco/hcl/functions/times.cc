#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "jaco/base/go_duration.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

struct Timestamp {
  std::string Formatted(absl::string_view format) const {
    return absl::FormatTime(format, local, absl::UTCTimeZone());
  }

  absl::Time local;  // The local date and time, as if they were in UTC.
  std::string zone;  // "Z", or an offset such as "+02:00".
};

std::optional<Timestamp> TimestampOf(const Call& call, size_t index) {
  static const LazyRE2 kForm = {
      R"((\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?)(Z|[-+]\d\d:\d\d))"};
  Timestamp time;
  std::string local;
  if (!RE2::FullMatch(call.Text(index), *kForm, &local, &time.zone) ||
      !absl::ParseTime("%Y-%m-%d%ET%H:%M:%E*S", local, &time.local, nullptr)) {
    call.Fail(Quoted(call.Text(index)),
              " is not a time such as \"2030-01-31T12:00:00Z\"");
    return std::nullopt;
  }
  if (absl::EndsWith(time.zone, "00:00")) time.zone = "Z";
  return time;
}

Value Timeadd(Call& call) {
  std::optional<Timestamp> time = TimestampOf(call, 0);
  if (!time.has_value()) return {};
  const auto duration = ParseGoDuration(call.Text(1));
  if (!duration.ok()) {
    return call.Fail(Quoted(call.Text(1)), " is not a duration such as \"1h\"");
  }
  time->local += *duration;
  return TextValue(time->Formatted("%E4Y-%m-%d%ET%H:%M:%S") + time->zone);
}

std::optional<std::string> DateField(const Timestamp& time,
                                     absl::string_view field) {
  static constexpr std::pair<absl::string_view, absl::string_view> kFields[] = {
      {"YYYY", "%E4Y"}, {"YY", "%y"},  {"MMMM", "%B"}, {"MMM", "%b"},
      {"MM", "%m"},     {"M", "%m"},   {"DD", "%d"},   {"D", "%d"},
      {"EEEE", "%A"},   {"EEE", "%a"}, {"hh", "%H"},   {"h", "%H"},
      {"HH", "%I"},     {"H", "%I"},   {"AA", "%p"},   {"aa", "%P"},
      {"mm", "%M"},     {"m", "%M"},   {"ss", "%S"},   {"s", "%S"}};
  for (const auto& [name, format] : kFields) {
    if (name != field) continue;
    return std::string(
        absl::StripPrefix(time.Formatted(format), name.size() == 1 ? "0" : ""));
  }
  if (field == "Z") return time.zone;
  if (field == "ZZZ" && time.zone == "Z") return "UTC";
  std::string offset = time.zone == "Z" ? "+00:00" : time.zone;
  if (field == "ZZZZZ") return offset;
  if (field == "ZZZ" || field == "ZZZZ") return offset.erase(3, 1);
  return std::nullopt;
}

Value Formatdate(Call& call) {
  const std::optional<Timestamp> time = TimestampOf(call, 1);
  if (!time.has_value() || !call.Work(call.Text(0).size())) return {};
  std::string text;
  bool quoted = false;
  for (absl::string_view rest = call.Text(0); !rest.empty();) {
    if (absl::ConsumePrefix(&rest, "''")) {
      text += '\'';
    } else if (absl::ConsumePrefix(&rest, "'")) {
      quoted = !quoted;
    } else if (quoted || !absl::ascii_isalpha(rest[0])) {
      text += rest[0];
      rest.remove_prefix(1);
    } else {
      const absl::string_view name =
          rest.substr(0, rest.find_first_not_of(rest[0]));
      const std::optional<std::string> field = DateField(*time, name);
      if (!field.has_value()) return call.Fail("unknown field ", Quoted(name));
      text += *field;
      rest.remove_prefix(name.size());
    }
  }
  return quoted ? call.Fail("a ' is not closed") : TextValue(text);
}

}  // namespace

absl::Span<const Function> TimeFunctions() {
  static constexpr Function kFunctions[] = {
      {"formatdate", "ss", Formatdate},
      {"timeadd", "ss", Timeadd},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
