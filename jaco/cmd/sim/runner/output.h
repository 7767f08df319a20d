// Text and JSON output of the commands that run simulations.

#ifndef JACO_CMD_SIM_RUNNER_OUTPUT_H_
#define JACO_CMD_SIM_RUNNER_OUTPUT_H_

#include <cstdint>
#include <cstdio>
#include <functional>
#include <string>
#include <vector>

#include "jaco/cmd/sim/runner/hunt.h"
#include "jaco/cmd/sim/runner/verdict.h"

namespace jaco::sim {

// Returns the command that reproduces a seed.
using Reproduction = std::function<std::string(uint64_t seed)>;

// Formats nanoseconds as seconds with three decimals.
std::string SecondsText(int64_t ns);

// Returns a JSON object with totals and a list of failures.
std::string ResultJson(const HuntResult& result, const Reproduction& again);

// Prints a failure. `again` is the command that reproduces it, or empty. If
// `name` is empty, the run is identified by its seed.
void PrintFailure(const SeedReport& report, const std::string& again,
                  std::FILE* out = stdout, const std::string& name = "");

// The failures that have the same result of CauseOf.
struct Cause {
  std::string name;
  std::vector<SeedReport> failures;  // Sorted by seed.
};
// Returns the failures grouped by cause, most frequent cause first.
std::vector<Cause> GroupByCause(const std::vector<SeedReport>& failures);
// Prints one line for each cause, with some of its seeds.
void PrintCauses(const std::vector<Cause>& causes);

// Returns progress bar text such as "26 seeds/s, 1234 seeds, 2 failed".
std::string RatesText(const HuntResult& result);
void PrintRates(const HuntResult& result, std::FILE* out);
// Prints how many runs reached each goal. Returns false if one was never
// reached.
bool PrintGoals(const HuntResult& result);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_OUTPUT_H_
