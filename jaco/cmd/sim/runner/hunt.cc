#include "jaco/cmd/sim/runner/hunt.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

#include "jaco/cmd/sim/runner/numbered_runs.h"

namespace jaco::sim {
namespace {

// Tracks the lowest seed that has no report yet. Each of the `jobs` workers
// runs every `jobs`-th seed and reports in order, but reports from different
// workers may arrive in any order.
class FirstMissing {
 public:
  FirstMissing(uint64_t first, int jobs) {
    for (int i = 0; i < jobs; ++i) {
      next_.push_back(first + static_cast<uint64_t>(i));
    }
  }
  void Take(uint64_t seed) {
    *std::find(next_.begin(), next_.end(), seed) += next_.size();
  }
  uint64_t Get() const { return *std::min_element(next_.begin(), next_.end()); }

 private:
  std::vector<uint64_t> next_;
};

}  // namespace

std::vector<std::string> HuntResult::MissedGoals() const {
  std::vector<std::string> missed;
  for (const auto& [name, runs] : goals) {
    if (runs == 0) missed.push_back(name);
  }
  return missed;
}

void Add(const SeedReport& report, HuntResult* result) {
  ++result->seeds;
  CountRun(report.situations, result->situations);
  for (const auto& [name, reached] : report.goals) {
    result->goals[name] += reached ? 1 : 0;
  }
  result->events += report.events;
  result->operations += report.operations;
  result->crashes += report.crashes;
  result->installs += report.installs;
  result->repairs += report.repairs;
  result->steps += report.steps;
  result->walks += report.walks;
  result->simulated_ns += report.simulated_ns;
  if (report.outcome != Outcome::kPassed) result->failures.push_back(report);
}

HuntResult Hunt(const Subject& subject, const HuntOptions& options,
                const std::function<bool(const HuntResult&)>& progress) {
  const auto start = std::chrono::steady_clock::now();
  HuntResult result;
  const NumberedRuns runs{
      .first = options.first,
      .last = options.last,
      .jobs = static_cast<int>(
          std::min<uint64_t>(static_cast<uint64_t>(options.jobs),
                             options.last - options.first + 1)),
      .seconds_max = options.seconds_max,
      .run = [&](uint64_t seed) {
        SeedReport report = MakeReport(
            seed, subject.Run(options.scenario_of(seed), /*observer=*/nullptr));
        report.situations = TakeSituationHits();
        return report;
      }};
  FirstMissing missing(options.first, runs.jobs);
  const auto take = [&](const SeedReport& report) {
    missing.Take(report.seed);
    Add(report, &result);
    return report.outcome == Outcome::kPassed || options.keep_going;
  };
  const auto wait = [&] {
    result.wall_ns = std::chrono::duration_cast<std::chrono::nanoseconds>(
                         std::chrono::steady_clock::now() - start)
                         .count();
    result.next = missing.Get();
    return progress(result);
  };
  RunNumbered(runs, take, wait);
  std::sort(
      result.failures.begin(), result.failures.end(),
      [](const SeedReport& a, const SeedReport& b) { return a.seed < b.seed; });
  return result;
}

bool RunsAlike(const Subject& subject, const Scenario& scenario) {
  std::set<std::pair<uint64_t, std::string>> ends;
  const auto run = [&](uint64_t number) {
    return MakeReport(number, subject.Run(scenario, /*observer=*/nullptr));
  };
  const auto take = [&ends](const SeedReport& report) {
    ends.emplace(report.hash, CauseOf(report));
    return true;
  };
  RunNumbered({.first = 0, .last = 1, .run = run}, take, [] { return true; });
  return ends.size() == 1;
}

}  // namespace jaco::sim
