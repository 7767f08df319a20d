// Executes many runs in parallel in forked processes. A failed check kills only
// one process, and the parent knows which run caused it.

#ifndef JACO_CMD_SIM_RUNNER_NUMBERED_RUNS_H_
#define JACO_CMD_SIM_RUNNER_NUMBERED_RUNS_H_

#include <cstdint>
#include <functional>

#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/verdict.h"

namespace jaco::sim {

struct NumberedRuns {
  uint64_t first = 0;
  uint64_t last = 0;  // Inclusive.
  int jobs = 1;       // Number of parallel processes.
  // A run that uses more CPU time than this counts as a crash.
  int seconds_max = kSeedSecondsMax;
  std::function<SeedReport(uint64_t number)> run;  // Called in the child.
};

// Receives each report as it arrives, with the run number as its seed. Each
// process executes every `jobs`-th run and reports in order, but reports from
// different processes may arrive in any order. Returns false to stop.
using TakeReport = std::function<bool(const SeedReport& report)>;
// Called after reports arrive and at least once a second. Returns false to
// stop.
using KeepWaiting = std::function<bool()>;

void RunNumbered(const NumberedRuns& runs, const TakeReport& take,
                 const KeepWaiting& wait);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_NUMBERED_RUNS_H_
