// Counts the rare situations (jaco/base/rare.h) that runs reach.

#ifndef JACO_CMD_SIM_RUNNER_SITUATIONS_H_
#define JACO_CMD_SIM_RUNNER_SITUATIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::sim {

// A number for each situation, in the order of SituationNames(). An empty
// vector means that all are 0.
using SituationCounts = std::vector<uint64_t>;

// Returns the names of all situations of this program, sorted.
std::vector<absl::string_view> SituationNames();

// Returns the hits in this process since the previous call.
SituationCounts TakeSituationHits();

// Adds 1 to `runs` for each situation that has `hits`.
void CountRun(const SituationCounts& hits, SituationCounts& runs);

// Returns a table of the situations and their runs, the rarest first.
std::string SituationsText(SituationCounts runs);
// Returns a JSON object that maps each name to its runs.
std::string SituationsJson(SituationCounts runs);

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_SITUATIONS_H_
