// The outcome of one run, including a run that crashed its process.

#ifndef JACO_CMD_SIM_RUNNER_VERDICT_H_
#define JACO_CMD_SIM_RUNNER_VERDICT_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/cmd/sim/runner/situations.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/run_result.h"

namespace jaco::sim {

enum class Outcome { kPassed, kCrash, kSafety, kLiveness };
// Returns a name such as "safety".
absl::string_view OutcomeName(Outcome outcome);

struct SeedReport {
  uint64_t seed = 0;
  Outcome outcome = Outcome::kPassed;
  std::string invariant;
  std::string detail;  // A single line.
  uint64_t events = 0;
  int64_t simulated_ns = 0;
  uint64_t hash = 0;
  uint64_t operations = 0;
  uint64_t crashes = 0;
  uint64_t installs = 0;  // Snapshots installed.
  uint64_t repairs = 0;   // Logs repaired.
  uint64_t steps = 0;     // Steps of membership walks (--walk).
  uint64_t walks = 0;     // Walks that finished within the fault phase.
  // The event during which a crash happened. `Encode` omits this field.
  EventLabel label;
  SituationCounts situations = {};         // Set only in hunts.
  std::map<std::string, bool> goals = {};  // See RunResult::goals.
};
SeedReport MakeReport(uint64_t seed, const RunResult& result);

// Returns the cause of a failure without the details that vary between runs, so
// runs that hit the same bug usually have the same cause. Returns an empty
// string for a run that passed.
std::string CauseOf(const SeedReport& report);

// Encodes a report as one line, for a pipe between processes.
std::string Encode(const SeedReport& report);
SeedReport DecodeReport(absl::string_view line);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_VERDICT_H_
