#include "jaco/agent/checks/http_verdict.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::agent {
namespace {

// Removes and returns the first line, or returns nullopt if it is incomplete.
std::optional<absl::string_view> TakeAnswerLine(absl::string_view& text) {
  const size_t end = text.find('\n');
  if (end == text.npos) return std::nullopt;
  const absl::string_view line = text.substr(0, end);
  text.remove_prefix(end + 1);
  return absl::StripSuffix(line, "\r");
}

// Returns the status code, or 0 if `line` is no status line.
int StatusCodeIn(absl::string_view line) {
  const std::vector<absl::string_view> words =
      absl::StrSplit(line, ' ', absl::SkipEmpty());
  const bool fits = words.size() >= 2 && absl::StartsWith(line, "HTTP/") &&
                    words[1].size() == 3 &&
                    std::ranges::all_of(words[1], absl::ascii_isdigit);
  int code = 0;
  return fits && absl::SimpleAtoi(words[1], &code) ? code : 0;
}

struct AnswerHeaders {
  bool is_encoded = false;
  absl::string_view location;
};

// Removes and returns the headers, or returns nullopt if they are incomplete.
std::optional<AnswerHeaders> TakeAnswerHeaders(absl::string_view& text) {
  constexpr absl::string_view kLocation = "Location:";
  AnswerHeaders headers;
  while (const auto line = TakeAnswerLine(text)) {
    if (line->empty()) return headers;
    headers.is_encoded |=
        absl::StartsWithIgnoreCase(*line, "Transfer-Encoding:");
    if (headers.location.empty() &&
        absl::StartsWithIgnoreCase(*line, kLocation)) {
      headers.location =
          absl::StripAsciiWhitespace(line->substr(kLocation.size()));
    }
  }
  return std::nullopt;
}

std::optional<HttpRedirect> RedirectOf(int code, absl::string_view location) {
  const bool keeps_method = code == 307 || code == 308;
  const bool is_redirect = keeps_method || (code >= 301 && code <= 303);
  if (!is_redirect || location.empty()) return std::nullopt;
  return HttpRedirect{std::string(location), keeps_method};
}

}  // namespace

std::optional<HttpVerdict> HttpVerdictOf(absl::string_view answer) {
  while (const auto status = TakeAnswerLine(answer)) {
    const int code = StatusCodeIn(*status);
    if (code < 100) {
      return HttpVerdict{{false, absl::StrCat("not HTTP: ", *status)}};
    }
    HttpVerdict verdict = {{code / 100 == 2, std::string(*status)}};
    if (verdict.result.passed) return verdict;
    const auto headers = TakeAnswerHeaders(answer);
    if (!headers) break;
    if (code < 200) continue;
    if (!headers->is_encoded && !answer.empty()) {
      absl::StrAppend(&verdict.result.output, ": ", answer);
    }
    verdict.redirect = RedirectOf(code, headers->location);
    return verdict;
  }
  return std::nullopt;
}

}  // namespace jaco::agent
