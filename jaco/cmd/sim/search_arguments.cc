#include "jaco/cmd/sim/search_arguments.h"

#include <chrono>
#include <cstdint>
#include <limits>

#include "absl/strings/str_cat.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/cmd/sim/runner/words.h"
#include "jaco/cmd/sim/trace_arguments.h"

namespace jaco::sim {

void SearchArguments::AddTo(cmd::CommandParser& parser) {
  scenario_.AddTo(parser);
  parser.Add("--jobs", &jobs_, "Run this many processes in parallel")
      .Between(1, 1024);
  parser.Add("--for", &limit_, "Stop after this time, such as 60s or 5m");
  parser.Add(
      "--violates", &violates_,
      "Look for this violation instead of the one that the scenario names");
}

absl::StatusOr<Scenario> SearchArguments::Load() const {
  if (!limit_.empty()) {
    const auto limit = ParseLimit(limit_);
    if (!limit.ok()) return limit.status();
  }
  auto scenario = scenario_.Load();
  if (scenario.ok() && !violates_.empty()) scenario->violates = violates_;
  return scenario;
}

ForkedTrials SearchArguments::MakeTrials(const Subject& subject) const {
  cmd::RememberInterruption();
  constexpr Duration kEver = Nanoseconds(std::numeric_limits<int64_t>::max());
  const Duration limit = limit_.empty() ? kEver : *ParseLimit(limit_);
  const auto start = std::chrono::steady_clock::now();
  return ForkedTrials(subject, jobs_, [limit, start] {
    const std::chrono::nanoseconds passed =
        std::chrono::steady_clock::now() - start;
    return cmd::Interruption() != 0 || Nanoseconds(passed.count()) > limit;
  });
}

absl::Status SearchArguments::Begin(Search& search,
                                    const Scenario& scenario) const {
  if (search.Begin(scenario)) return absl::OkStatus();
  const std::string name = scenario_.Name();
  if (search.stopped()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, ": stopped before its first run ended"));
  }
  if (search.cause().empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(name, " passes: there is no failure to investigate"));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      name, " violates ", search.cause(), ", not ", scenario.violates,
      "; to investigate this violation, use --violates ",
      ShellWord(search.cause())));
}

absl::StatusOr<Duration> ParseLimit(const std::string& text) {
  const auto time = ParseSeconds(text);
  if (time.ok() && *time > Duration()) return *time;
  return absl::InvalidArgumentError(absl::StrCat(
      "--for ", text, ": invalid duration; use a value such as 60s or 5m"));
}

}  // namespace jaco::sim
