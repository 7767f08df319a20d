#include "jaco/jobs/isolation/http_verdict.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::env {
namespace {

// Removes and returns the first line, or returns nullopt if it is incomplete.
std::optional<absl::string_view> TakeAnswerLine(absl::string_view& text) {
  const size_t end = text.find('\n');
  if (end == text.npos) return std::nullopt;
  const absl::string_view line = text.substr(0, end);
  text.remove_prefix(end + 1);
  return absl::StripSuffix(line, "\r");
}

// Returns the first digit of the status code, or 0 if `line` is no status line.
int StatusClassOf(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, ' ', absl::SkipEmpty());
  const bool fits = words.size() >= 2 && absl::StartsWith(line, "HTTP/") &&
                    words[1].size() == 3 &&
                    std::ranges::all_of(words[1], absl::ascii_isdigit);
  return fits ? words[1][0] - '0' : 0;
}

}  // namespace

std::optional<ProbeResult> HttpProbeResult(absl::string_view answer) {
  while (const auto status = TakeAnswerLine(answer)) {
    const int kind = StatusClassOf(*status);
    if (kind == 0)
      return ProbeResult{false, absl::StrCat("not HTTP: ", *status)};
    if (kind == 2) return ProbeResult{true, std::string(*status)};
    bool is_encoded = false;
    std::optional<absl::string_view> header;
    while ((header = TakeAnswerLine(answer)) && !header->empty()) {
      is_encoded |= absl::StartsWithIgnoreCase(*header, "Transfer-Encoding:");
    }
    if (!header) break;
    if (kind == 1) continue;
    if (is_encoded || answer.empty())
      return ProbeResult{false, std::string(*status)};
    return ProbeResult{false, absl::StrCat(*status, ": ", answer)};
  }
  return std::nullopt;
}

}  // namespace jaco::env
