#include "jaco/cmd/sim/runner/verdict.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/base/check.h"

namespace jaco::sim {
namespace {

// The minimum length of a hexadecimal number without 0x. A shorter sequence of
// hexadecimal digits may be an ordinary word.
constexpr size_t kHexDigitsMin = 8;

bool IsWordAt(absl::string_view text, size_t place) {
  return place < text.size() &&
         absl::ascii_isalnum(static_cast<unsigned char>(text[place]));
}

// Returns the length of the number at the start of `text`, such as 12, 1.5 or
// 0x7f30. If `begins_word` is set, also accepts bare hexadecimal such as
// 7f30a9c1.
size_t NumberLength(absl::string_view text, bool begins_word) {
  const auto count = [&text](size_t begin, auto is_digit) {
    size_t end = begin;
    while (end < text.size() && is_digit(static_cast<unsigned char>(text[end])))
      ++end;
    return end;
  };
  if (absl::StartsWith(text, "0x")) return count(2, absl::ascii_isxdigit);
  const size_t hex = begins_word ? count(0, absl::ascii_isxdigit) : 0;
  if (hex >= kHexDigitsMin && !IsWordAt(text, hex) &&
      text.substr(0, hex).find_first_of("0123456789") != text.npos) {
    return hex;
  }
  const size_t whole = count(0, absl::ascii_isdigit);
  if (whole == 0 || whole == text.size() || text[whole] != '.') return whole;
  const size_t fraction = count(whole + 1, absl::ascii_isdigit);
  return fraction == whole + 1 ? whole : fraction;
}

// Removes a trailing minus sign that belongs to the following number.
void DropSign(std::string& text) {
  const size_t size = text.size();
  if (size == 0 || text.back() != '-') return;
  if (size == 1 || absl::StrContains(" (=:", text.substr(size - 2, 1))) {
    text.pop_back();
  }
}

// Replaces numbers and lists of numbers with a placeholder, so that "term 12 of
// node 3" and "term 4 of node 1" compare equal, as do lists of different
// lengths.
std::string WithoutNumbers(absl::string_view text) {
  std::string result;
  while (!text.empty()) {
    const size_t length = NumberLength(
        text, result.empty() || !IsWordAt(result, result.size() - 1));
    if (length == 0) {
      result += text.front();
      text.remove_prefix(1);
      continue;
    }
    text.remove_prefix(length);
    DropSign(result);
    if (absl::EndsWith(result, "#, ")) {
      result.resize(result.size() - 2);
    } else if (absl::EndsWith(result, "# ")) {
      result.pop_back();
    } else if (!absl::EndsWith(result, "#")) {
      result += '#';
    }
  }
  return result;
}

// Returns the failed check without the values that it printed. Handles both
// "check failed: a == b: node 7" and "Check failed: a == b (3 vs. 4)".
absl::string_view CheckIn(absl::string_view detail) {
  const size_t values = detail.find(" vs. ");
  if (absl::StrContains(detail, "] Check failed: ") && values != detail.npos) {
    return detail.substr(0, detail.rfind(" (", values));
  }
  constexpr absl::string_view kSign = ": check failed: ";
  const size_t sign = detail.find(kSign);
  if (sign == absl::string_view::npos) return detail;
  return detail.substr(0, detail.find(": ", sign + kSign.size()));
}

// Returns true if a liveness failure is about an unanswered client call. These
// count as one cause, because which call hangs depends only on the order of
// calls.
bool IsOfCalls(absl::string_view complaint) {
  for (const absl::string_view goal :
       {"every operation ends", "a new token is issued",
        "all tokens are listed", "every call for keys ends",
        "all keys are read"}) {
    if (absl::EndsWith(complaint, goal)) return true;
  }
  return false;
}

}  // namespace

absl::string_view OutcomeName(Outcome outcome) {
  switch (outcome) {
    case Outcome::kPassed:
      return "passed";
    case Outcome::kCrash:
      return "crash";
    case Outcome::kSafety:
      return "safety";
    case Outcome::kLiveness:
      return "liveness";
  }
  return "?";
}

SeedReport MakeReport(uint64_t seed, const RunResult& result) {
  SeedReport report;
  report.seed = seed;
  report.events = result.events;
  report.simulated_ns = result.simulated.nanoseconds();
  report.hash = result.hash;
  report.operations = result.operations;
  report.crashes = result.crashes;
  report.installs = result.installs;
  report.repairs = result.repairs;
  report.steps = result.steps;
  report.walks = result.walked ? 1 : 0;
  report.goals = result.goals;
  if (!result.violation.has_value()) return report;
  report.outcome = result.liveness ? Outcome::kLiveness : Outcome::kSafety;
  report.invariant = result.violation->invariant;
  report.detail = result.violation->detail;
  std::replace(report.detail.begin(), report.detail.end(), '\n', ' ');
  return report;
}

// The cause is usually the checker's name. For checkers that detect many
// different bugs, the first clause of the detail is added.
std::string CauseOf(const SeedReport& report) {
  if (report.outcome == Outcome::kPassed) return "";
  if (report.outcome == Outcome::kCrash) {
    return absl::StrCat(report.invariant, ": ",
                        WithoutNumbers(CheckIn(report.detail)));
  }
  if (report.outcome == Outcome::kSafety &&
      report.invariant != "core_invariants" &&
      report.invariant != "server_failed" && report.invariant != "assertion") {
    return report.invariant;
  }
  // Cut off status payloads, which follow the message in arbitrary order.
  const absl::string_view detail =
      absl::string_view(report.detail).substr(0, report.detail.find(" [jaco/"));
  const absl::string_view complaint =
      absl::StripAsciiWhitespace(detail.substr(0, detail.find_first_of(";(")));
  if (report.outcome == Outcome::kLiveness && IsOfCalls(complaint)) {
    return absl::StrCat(report.invariant, ": not in time: calls are answered");
  }
  return absl::StrCat(report.invariant, ": ", WithoutNumbers(complaint));
}

std::string Encode(const SeedReport& report) {
  std::string goals;
  for (const auto& [name, reached] : report.goals) {
    absl::StrAppend(&goals, reached ? "+" : "-", name, "\v");
  }
  return absl::StrCat(report.seed, "\t", static_cast<int>(report.outcome), "\t",
                      report.events, "\t", report.simulated_ns, "\t",
                      report.hash, "\t", report.operations, "\t",
                      report.crashes, "\t", report.installs, "\t",
                      report.repairs, "\t", report.steps, "\t", report.walks,
                      "\t", absl::StrJoin(report.situations, " "), "\t", goals,
                      "\t", report.invariant, "\t", report.detail, "\n");
}

SeedReport DecodeReport(absl::string_view line) {
  const std::vector<std::string> fields =
      absl::StrSplit(line, absl::MaxSplits('\t', 14));
  JACO_CHECK(fields.size() == 15);
  SituationCounts situations;
  for (const absl::string_view hits :
       absl::StrSplit(fields[11], ' ', absl::SkipEmpty())) {
    situations.push_back(std::stoull(std::string(hits)));
  }
  std::map<std::string, bool> goals;
  for (const absl::string_view goal :
       absl::StrSplit(fields[12], '\v', absl::SkipEmpty())) {
    goals.emplace(goal.substr(1), goal.front() == '+');
  }
  return {.seed = std::stoull(fields[0]),
          .outcome = static_cast<Outcome>(std::stoi(fields[1])),
          .invariant = fields[13],
          .detail = fields[14],
          .events = std::stoull(fields[2]),
          .simulated_ns = std::stoll(fields[3]),
          .hash = std::stoull(fields[4]),
          .operations = std::stoull(fields[5]),
          .crashes = std::stoull(fields[6]),
          .installs = std::stoull(fields[7]),
          .repairs = std::stoull(fields[8]),
          .steps = std::stoull(fields[9]),
          .walks = std::stoull(fields[10]),
          .situations = std::move(situations),
          .goals = std::move(goals)};
}

}  // namespace jaco::sim
