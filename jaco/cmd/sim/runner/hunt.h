// Runs many seeds in forked workers. A failed check aborts only one worker, and
// is reported with the seed that the worker was running.

#ifndef JACO_CMD_SIM_RUNNER_HUNT_H_
#define JACO_CMD_SIM_RUNNER_HUNT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

struct HuntOptions {
  uint64_t first = 0;
  uint64_t last = 0;  // The last seed to run, inclusive.
  int jobs = 1;
  bool keep_going = false;  // Whether to continue after a failure.
  // A run that uses more CPU time than this counts as a crash.
  int seconds_max = kSeedSecondsMax;
  std::function<Scenario(uint64_t seed)> scenario_of;
};

struct HuntResult {
  uint64_t seeds = 0;
  uint64_t events = 0;
  uint64_t operations = 0;
  uint64_t crashes = 0;
  uint64_t installs = 0;  // Snapshots installed.
  uint64_t repairs = 0;   // Logs repaired.
  uint64_t steps = 0;     // Steps of membership walks (--walk).
  uint64_t walks = 0;     // Walks completed during the fault phase.
  int64_t simulated_ns = 0;
  int64_t wall_ns = 0;
  uint64_t hash = 0;         // The run's hash. Set only by the `run` command.
  uint64_t next = 0;         // The lowest seed that has not been run.
  bool interrupted = false;  // Whether the hunt stopped before its last seed.
  std::vector<SeedReport> failures;  // `Hunt` sorts these by seed.
  SituationCounts situations;        // The number of runs that reached each.
  std::map<std::string, uint64_t> goals;  // The same for RunResult::goals.

  std::vector<std::string> MissedGoals() const;
};

// Adds one run to the totals.
void Add(const SeedReport& report, HuntResult* result);

// Runs the seeds and periodically calls `progress` with the results so far.
// Stops when `progress` returns false.
HuntResult Hunt(const Subject& subject, const HuntOptions& options,
                const std::function<bool(const HuntResult&)>& progress);

// Returns true if two runs of the scenario in one process are identical. If
// they differ, the subject keeps state between runs or uses randomness that
// does not come from the seed.
bool RunsAlike(const Subject& subject, const Scenario& scenario);
inline constexpr char kRunsDiffer[] =
    "two runs of one seed differ: look for static variables, threads, real "
    "clocks, pointer values and the iteration order of hash containers";

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_HUNT_H_
