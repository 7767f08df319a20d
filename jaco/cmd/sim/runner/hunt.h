// Many seeds, in forked workers: a check that fails aborts one worker, and the
// hunt knows at which seed.

#ifndef JACO_CMD_SIM_RUNNER_HUNT_H_
#define JACO_CMD_SIM_RUNNER_HUNT_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "jaco/cmd/sim/runner/child.h"
#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/subject.h"

namespace jaco::sim {

struct HuntOptions {
  uint64_t first = 0;
  uint64_t last = 0;  // included
  int jobs = 1;
  bool keep_going = false;  // after a failure
  // A run that takes more CPU time counts as a crash.
  int seconds_max = kSeedSecondsMax;
  std::function<Scenario(uint64_t seed)> scenario_of;
};

struct HuntResult {
  uint64_t seeds = 0;
  uint64_t events = 0;
  uint64_t operations = 0;
  uint64_t crashes = 0;
  uint64_t installs = 0;  // of snapshots
  uint64_t repairs = 0;   // of logs
  uint64_t steps = 0;     // of walks
  uint64_t walks = 0;     // that came to their end in the time for faults
  uint64_t states = 0;    // of the protocol, that a guided hunt has seen
  int64_t simulated_ns = 0;
  int64_t wall_ns = 0;
  uint64_t hash = 0;                 // of a single run
  uint64_t next = 0;                 // every seed before it was run
  bool interrupted = false;          // there was more to do
  std::vector<SeedReport> failures;  // by seed
};

// Adds one run to the sums.
void Add(const SeedReport& report, HuntResult* result);

// Runs the seeds; `progress` is called now and then with what there is so far.
// The hunt ends when it returns false.
HuntResult Hunt(const Subject& subject, const HuntOptions& options,
                const std::function<bool(const HuntResult&)>& progress);

// Whether the scenario runs alike twice in one process. A subject that fails
// this keeps something from run to run, or has chance that is not of the seed.
bool RunsAlike(const Subject& subject, const Scenario& scenario);
inline constexpr char kRunsDiffer[] =
    "two runs of one seed differ: look for static variables, threads, real "
    "clocks, pointer values and the iteration order of hash containers";

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_HUNT_H_
