// Progress reporting for the search for a simpler scenario.

#ifndef JACO_CMD_SIM_RUNNER_SEARCH_PROGRESS_H_
#define JACO_CMD_SIM_RUNNER_SEARCH_PROGRESS_H_

#include <chrono>
#include <cstddef>

#include "jaco/cmd/sim/runner/progress.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/shrink/search.h"

namespace jaco::sim {

// The size of a scenario, as a measure of how hard it is to read.
struct ScenarioSize {
  size_t faults = 0;
  size_t operations = 0;
  // The number of options that differ from those of a fault-free simulation.
  size_t options = 0;

  size_t events() const { return faults + operations; }
};
ScenarioSize SizeOf(const Scenario& scenario);

// Returns the progress in thousandths, on a logarithmic scale: each halving of
// the number of events adds the same amount. The search is complete when one
// event is left.
int PermilleDone(size_t events_before, size_t events_now);

// Writes progress to standard error: an updating line on a terminal, or
// otherwise one line every ten seconds.
class SearchProgress {
 public:
  SearchProgress();

  void Begin(const Scenario& scenario) { before_ = SizeOf(scenario); }
  void Show(const Search& search);
  // Erases the progress line from the terminal.
  void Clear() { progress_.Clear(); }

  std::chrono::nanoseconds elapsed() const;

 private:
  Progress progress_;
  const std::chrono::steady_clock::time_point start_;
  ScenarioSize before_;
};

}  // namespace jaco::sim

#endif  // JACO_CMD_SIM_RUNNER_SEARCH_PROGRESS_H_
