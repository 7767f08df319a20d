#include "jaco/cmd/sim/runner/watched_run.h"

#include <utility>

#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/crash_reporter.h"

namespace jaco::sim {
namespace {

// Shows `observer` the unfinished event during which the process crashed.
void ShowEnd(const SeedReport& crash, Observer& observer) {
  if (crash.events == 0) return;
  observer.OnLine({.event = crash.events,
                   .at = Instant() + Nanoseconds(crash.simulated_ns),
                   .label = crash.label,
                   .frame = 0,
                   .text = crash.detail});
}

}  // namespace

WatchedRun RunWatched(const Subject& subject, const Scenario& scenario,
                      const std::string& reproduction, Observer& observer,
                      uint64_t last_event) {
  SeedReport report = RunInChild(subject, scenario, last_event);
  const bool crashed = report.outcome == Outcome::kCrash;
  RunResult result;
  // A crash before the first event leaves nothing to observe.
  if (!crashed || report.events > 0) {
    const CrashReporter words(reproduction);
    result = subject.Run(scenario, &observer,
                         crashed ? report.events - 1 : last_event);
  }
  if (crashed) {
    ShowEnd(report, observer);
    result.violation = Violation{report.invariant, report.detail};
    result.liveness = false;
    result.events = report.events;
    result.simulated = Nanoseconds(report.simulated_ns);
  }
  return {.result = std::move(result), .report = std::move(report)};
}

}  // namespace jaco::sim
