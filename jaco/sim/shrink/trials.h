// The interface for running many variants of a scenario, used by tools that
// look for a simpler one.

#ifndef JACO_SIM_SHRINK_TRIALS_H_
#define JACO_SIM_SHRINK_TRIALS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/scenario.h"

namespace jaco::sim {

struct Verdict {
  // Equal for runs that fail the same way. Empty if the run passed.
  std::string cause;
  uint64_t events = 0;
  Duration simulated;  // Time until the violation or the end of the run.
};

struct TrialSpec {
  Scenario scenario;
  uint64_t last_event;  // See Subject::Run.
};

class Trials {
 public:
  virtual ~Trials() = default;

  // Returns trial `number`. nullopt skips the trial, which then counts as
  // passed.
  using Maker = absl::FunctionRef<std::optional<TrialSpec>(size_t number)>;

  // Runs trials 0 to `count` - 1. Returns their verdicts up to the first with
  // the cause `wanted`, or all verdicts if none has it. The result does not
  // depend on which run finishes first. A short result without that cause means
  // that the user has stopped the tool.
  virtual std::vector<Verdict> Run(size_t count, Maker make,
                                   absl::string_view wanted) = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_SHRINK_TRIALS_H_
