#include "jaco/cmd/sim/runner/reason.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::sim {
namespace {

bool IsDigit(char c) {
  return absl::ascii_isdigit(static_cast<unsigned char>(c));
}

// Returns true for a line such as "bank.cc:12:5: runtime error: signed integer
// overflow". Programs may print the same words, but not after a source
// location.
bool IsUndefinedBehaviour(absl::string_view line) {
  const size_t sign = line.find(": runtime error: ");
  return sign != absl::string_view::npos && sign > 0 && IsDigit(line[sign - 1]);
}

// Returns true for a line such as "==7==ERROR: AddressSanitizer:
// heap-use-after-free on address 0x602".
bool IsReportHead(absl::string_view line) {
  return (absl::StrContains(line, "ERROR: ") ||
          absl::StrContains(line, "WARNING: ")) &&
         absl::StrContains(line, "Sanitizer: ");
}

// Returns a sanitizer report as one line. The location comes from the summary
// or, for a leak, from the first frame outside the allocator. Process IDs and
// program paths are omitted because they vary between machines.
std::string ReportText(absl::string_view head, absl::string_view rest) {
  head.remove_prefix(head.find(": ") + 2);
  constexpr absl::string_view kSummary = "SUMMARY: ";
  for (const absl::string_view line : absl::StrSplit(rest, '\n')) {
    const absl::string_view text = absl::StripLeadingAsciiWhitespace(line);
    const size_t place = text.find(" in ");
    if (absl::StrContains(head, "LeakSanitizer") &&
        absl::StartsWith(text, "#1 ") && place != absl::string_view::npos) {
      return absl::StrCat(head, text.substr(place, text.rfind(" (/") - place));
    }
    if (absl::StartsWith(text, kSummary)) {
      return absl::StrContains(text, " leaked in ")
                 ? std::string(head)
                 : std::string(text.substr(kSummary.size()));
    }
  }
  return std::string(head);
}

// For a fatal log line of Google's libraries, such as "F1223 12:00:00.123456  7
// bank.cc:12] Check failed: balance == 4", returns the text from the file name
// on. Returns an empty string for any other line.
absl::string_view FatalLogText(absl::string_view line) {
  if (!absl::ConsumePrefix(&line, "F") || line.size() < 4 ||
      !std::all_of(line.begin(), line.begin() + 4, IsDigit)) {
    return "";
  }
  const size_t end = line.find("] ");
  if (end == absl::string_view::npos) return "";
  return line.substr(line.rfind(' ', end) + 1);
}

bool EndsProcess(absl::string_view line) {
  for (const absl::string_view sign :
       {": check failed: ", "Check failed: ", "Assertion ", "terminate called",
        "libc++abi: terminating", "free(): ", "malloc(): ", "double free or ",
        " detected ***"}) {
    if (absl::StrContains(line, sign)) return true;
  }
  return false;
}

}  // namespace

std::string SanitizerReportIn(absl::string_view printed) {
  for (const absl::string_view line : absl::StrSplit(printed, '\n')) {
    if (IsUndefinedBehaviour(line)) return std::string(line);
    if (!IsReportHead(line)) continue;
    const auto end = static_cast<size_t>(line.end() - printed.begin());
    return ReportText(line, printed.substr(end));
  }
  return "";
}

std::string CrashReasonIn(absl::string_view printed) {
  std::string reason = SanitizerReportIn(printed);
  if (!reason.empty()) return reason;
  for (const absl::string_view line : absl::StrSplit(printed, '\n')) {
    absl::string_view what = absl::StripLeadingAsciiWhitespace(line);
    const absl::string_view fatal = FatalLogText(line);
    if (!fatal.empty()) {
      reason = std::string(fatal);
    } else if (EndsProcess(line)) {
      reason = std::string(line);
    } else if (absl::ConsumePrefix(&what, "what():") &&
               absl::StartsWith(reason, "terminate called")) {
      absl::StrAppend(&reason, ": ", absl::StripAsciiWhitespace(what));
    }
  }
  return reason;
}

}  // namespace jaco::sim
