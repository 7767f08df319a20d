// Lets a workload drive a world through the steps of its final checks.

#ifndef JACO_SIM_CLUSTER_WORLD_RUNNER_H_
#define JACO_SIM_CLUSTER_WORLD_RUNNER_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::sim {

class World;

class Runner {
 public:
  // Runs events until `done` returns true. Returns false if the run must end.
  // Reaching `deadline` is a liveness violation, unless `goal` is empty.
  virtual bool RunUntil(Instant deadline, absl::string_view goal,
                        absl::FunctionRef<bool()> done) = 0;

 protected:
  ~Runner() = default;
};

// Runs events and calls `missing` every `interval`, until it returns an empty
// string. After `timeout`, reports its result as a liveness violation. Returns
// false if the run must end.
bool PollUntil(Runner& runner, World& world, Duration timeout,
               Duration interval, absl::string_view goal,
               absl::FunctionRef<std::string()> missing);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_RUNNER_H_
