// Minimizes a failing scenario by delta debugging.

#ifndef JACO_SIM_SHRINK_SHRINKER_H_
#define JACO_SIM_SHRINK_SHRINKER_H_

#include <string>
#include <vector>

#include "jaco/sim/shrink/search.h"

namespace jaco::sim {

struct ShrinkResult {
  // For each fault and then each operation of the best scenario, the failure
  // cause of the run without it, or an empty string if that run passes. None
  // equals the search's cause. The vector is empty if the search stopped early.
  std::vector<std::string> without;
  bool minimal = false;
};
using Shrunk = ShrinkResult;  // The name in release 0.2.0.

// Removes all faults, operations, options, nodes, clients and time that the
// failure does not need. Search::Begin must have succeeded.
ShrinkResult Shrink(Search& search);
// Like `Shrink`, but tries only the scenario's own seed, and takes tens of runs
// instead of thousands.
ShrinkResult ShrinkWithFewRuns(Search& search);

// Removes whole kinds of faults and operations, and resets options, leaving
// only those that the failure needs.
void ShrinkKinds(Search& search);

// Like ScenarioText, but adds a comment after each fault and operation.
std::string AnnotatedText(const Scenario& scenario, const ShrinkResult& shrunk);

}  // namespace jaco::sim

#endif  // JACO_SIM_SHRINK_SHRINKER_H_
