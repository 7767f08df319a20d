// The parts of a scenario that the shrinker can try to remove.

#ifndef JACO_SIM_SHRINK_PARTS_H_
#define JACO_SIM_SHRINK_PARTS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "jaco/sim/scenario.h"

namespace jaco::sim {

// The parts of one kind, numbered from 0.
struct Parts {
  size_t (*count)(const Scenario& scenario);
  // Removes or simplifies the parts in [first, last). Returns false if the
  // scenario would be invalid without them.
  bool (*remove)(Scenario& scenario, size_t first, size_t last);
};

extern const Parts kFaultParts;
extern const Parts kOperationParts;
extern const Parts kFaultKindParts;      // All faults of one kind.
extern const Parts kOperationKindParts;  // All operations of one kind.
extern const Parts kClientParts;         // All operations of one client.
extern const Parts kSettingParts;  // Settings, which are reset to calm values.
// Removing a node renumbers the later nodes and moves its faults to other
// nodes.
extern const Parts kNodeParts;
extern const Parts kClientNumberParts;  // Unused client numbers.
extern const Parts kFractionParts;      // Fractions of milliseconds in times.
extern const Parts kDrawParts;          // `draw` values, which are set to 0.

// These functions return the distinct kinds in the scenario, sorted.
std::vector<FaultKind> FaultKindsOf(const Scenario& scenario);
std::vector<std::string> OperationKindsOf(const Scenario& scenario);

}  // namespace jaco::sim

#endif  // JACO_SIM_SHRINK_PARTS_H_
