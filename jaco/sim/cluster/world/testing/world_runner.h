// A Runner for tests that have a World but no whole simulation.

#ifndef JACO_JACO_SIM_CLUSTER_WORLD_TESTING_WORLD_RUNNER_H_
#define JACO_JACO_SIM_CLUSTER_WORLD_TESTING_WORLD_RUNNER_H_

#include <functional>
#include <string>

#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

class WorldRunner final : public Runner {
 public:
  explicit WorldRunner(World& world) : world_(world) {}

  bool RunUntil(Instant deadline, absl::string_view goal,
                absl::FunctionRef<bool()> done) override {
    while (!done() && !world_.findings().first().has_value()) {
      if (world_.now() >= deadline) {
        if (goal.empty()) return true;
        world_.findings().Report("liveness", std::string(goal));
      } else if (world_.Step() && after_event != nullptr) {
        after_event();
      }
    }
    return !world_.findings().first().has_value();
  }

  void RunFor(Duration time) {
    RunUntil(world_.now() + time, "", [] { return false; });
  }

  std::function<void()> after_event;

 private:
  World& world_;
};

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_WORLD_TESTING_WORLD_RUNNER_H_
