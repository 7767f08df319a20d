// Runs a scenario with an observer, even if the run crashes its process.

#ifndef JACO_CMD_SIM_RUNNER_WATCHED_RUN_H_
#define JACO_CMD_SIM_RUNNER_WATCHED_RUN_H_

#include <cstdint>
#include <string>

#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/observer.h"
#include "jaco/sim/run_result.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

struct WatchedRun {
  RunResult result;
  SeedReport report;
};

// Like Subject::Run, but survives a crash such as a failed check. In that case
// `observer` sees all earlier events and the first line of the crashing event,
// and the violation is "crash". `reproduction` is the command that repeats the
// run.
WatchedRun RunWatched(const Subject& subject, const Scenario& scenario,
                      const std::string& reproduction, Observer& observer,
                      uint64_t last_event = Subject::kNoEvent);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_WATCHED_RUN_H_
