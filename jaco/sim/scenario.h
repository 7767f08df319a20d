// A complete description of a run: its options, faults and operations. A
// scenario is generated from a seed or read from a file.

#ifndef JACO_SIM_SCENARIO_H_
#define JACO_SIM_SCENARIO_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

struct Scenario {
  // Seeds everything that is not listed explicitly: delays, lost frames, and
  // what a disk keeps after a power failure.
  uint64_t seed = 0;
  SwarmOptions options;
  std::vector<Fault> faults;          // Sorted by time.
  std::vector<Operation> operations;  // Sorted by time.
  std::string violates;               // The check known to fail, or empty.
  bool exec = false;                  // The servers come from `--exec`.
  bool system = false;                // They come from `--system`.
};

// Limits on the size of a scenario file and on its total number of faults and
// operations.
inline constexpr size_t kScenarioBytesMax = size_t{64} << 20;
inline constexpr size_t kScenarioEventsMax = 1'000'000;

// Returns the scenario in the text format of scenario.proto. Options with
// default values are omitted.
std::string ScenarioText(const Scenario& scenario);
// Parses a scenario. Returns kInvalidArgument naming the invalid line or value.
absl::StatusOr<Scenario> ParseScenario(absl::string_view text);

}  // namespace jaco::sim

#endif  // JACO_SIM_SCENARIO_H_
