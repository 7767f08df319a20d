// Options that a subject adds to those of the simulator. `--set` accepts them,
// scenarios record them, and the shrinker tries their default values.

#ifndef JACO_SIM_CUSTOM_OPTIONS_H_
#define JACO_SIM_CUSTOM_OPTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// SwarmOptions::custom omits an option that has its default value.
struct CustomOption {
  std::string name;
  int64_t min = 0;
  int64_t max = 1;
  int64_t default_value = 0;
  // Each seed picks one of these values. If empty, seeds use the default.
  std::vector<int64_t> choices = {};

  void Set(SwarmOptions& options, int64_t value) const;
};

// Returns the option called `name`, or nullptr if there is none.
const CustomOption* FindCustomOption(absl::Span<const CustomOption> declared,
                                     absl::string_view name);

// Returns kInvalidArgument if a name is malformed or taken, or if a default or
// a choice is out of range.
absl::Status CheckCustomDeclarations(absl::Span<const CustomOption> declared);

// Returns kInvalidArgument if `options` has a custom value that is undeclared
// or out of range.
absl::Status CheckCustomValues(absl::Span<const CustomOption> declared,
                               const SwarmOptions& options);

// Sets the values that `seed` picks. Each depends only on the option's own
// declaration, so adding an option does not change the others.
void DrawCustomValues(uint64_t seed, absl::Span<const CustomOption> declared,
                      SwarmOptions& options);

}  // namespace jaco::sim

#endif  // JACO_SIM_CUSTOM_OPTIONS_H_
