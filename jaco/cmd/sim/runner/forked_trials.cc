#include "jaco/cmd/sim/runner/forked_trials.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "jaco/cmd/sim/runner/numbered_runs.h"

namespace jaco::sim {
namespace {

// The CPU time limit of a trial. A trial that exceeds it would probably never
// finish.
constexpr int kTrialSecondsMax = 20;

// Collects verdicts that arrive out of order.
class InOrder {
 public:
  InOrder(size_t count, absl::string_view wanted)
      : verdicts_(count), wanted_(wanted) {}

  // Stores a verdict. Returns true if more verdicts are needed.
  bool Take(size_t number, Verdict verdict) {
    // Once a trial fails with the wanted cause, later trials are not needed.
    if (verdict.cause == wanted_) end_ = std::min(end_, number + 1);
    verdicts_[number] = std::move(verdict);
    while (known_ < verdicts_.size() && verdicts_[known_].has_value()) ++known_;
    return known_ < end_;
  }

  std::vector<Verdict> Known() && {
    std::vector<Verdict> known;
    known.reserve(std::min(known_, end_));
    for (size_t i = 0; i < std::min(known_, end_); ++i) {
      known.push_back(*std::move(verdicts_[i]));
    }
    return known;
  }

 private:
  std::vector<std::optional<Verdict>> verdicts_;
  const absl::string_view wanted_;
  size_t known_ = 0;  // Number of leading verdicts that have arrived.
  size_t end_ = verdicts_.size();
};

}  // namespace

std::vector<Verdict> ForkedTrials::Run(size_t count, Maker make,
                                       absl::string_view wanted) {
  if (count == 0 || stop_()) return {};
  const auto run = [&](uint64_t number) {
    const std::optional<TrialSpec> trial = make(number);
    // Not every subject can do without some of its nodes.
    if (!trial.has_value() || !subject_.Check(trial->scenario).ok()) {
      return SeedReport{.seed = number};
    }
    return MakeReport(number,
                      subject_.RunVariant(trial->scenario, trial->last_event));
  };
  InOrder verdicts(count, wanted);
  const auto take = [&verdicts](const SeedReport& report) {
    return verdicts.Take(report.seed,
                         {.cause = CauseOf(report),
                          .events = report.events,
                          .simulated = Nanoseconds(report.simulated_ns)});
  };
  RunNumbered(
      {.first = 0,
       .last = count - 1,
       .jobs = jobs_,
       // A single run is used to confirm the original failure, so it
       // gets the full time limit.
       .seconds_max = count == 1 || subject_.HasSlowRuns() ? kSeedSecondsMax
                                                           : kTrialSecondsMax,
       .run = run},
      take, [this] { return !stop_(); });
  return std::move(verdicts).Known();
}

}  // namespace jaco::sim
