// The table of simulation options by name. Scenario files, command lines and
// error messages all use it.

#ifndef JACO_SIM_OPTION_FIELDS_H_
#define JACO_SIM_OPTION_FIELDS_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Describes one option. Every option except SwarmOptions::faults has an entry.
struct OptionField {
  absl::string_view name;  // Names of durations end in _us.
  int64_t min;
  int64_t max;
  // The least disruptive value, which the shrinker tries.
  int64_t calm;
  int64_t (*get)(const SwarmOptions& options);
  void (*set)(SwarmOptions& options, int64_t value);
};

absl::Span<const OptionField> OptionFields();
// Returns the option called `name`, or nullptr if there is none.
const OptionField* FindOptionField(absl::string_view name);

// Returns kInvalidArgument, naming the options, if a value is out of range or
// two options conflict.
absl::Status CheckOptions(const SwarmOptions& options);

// Returns kInvalidArgument if an option other than `names` has neither its
// default nor its calm value. `flag` is the one that has selected the subject.
absl::Status CheckOnlyTheseOptions(const SwarmOptions& options,
                                   absl::Span<const absl::string_view> names,
                                   absl::string_view flag);

// Returns the names of all fault kinds, separated by spaces.
std::string FaultKindNames();

}  // namespace jaco::sim

#endif  // JACO_SIM_OPTION_FIELDS_H_
