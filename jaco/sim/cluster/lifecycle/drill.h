// After a World has passed its final checks, an operator rehearses the manual's
// procedures on a DrillSite. README.md lists the steps and what they check.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_DRILL_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_DRILL_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/lifecycle/backup_client.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// The times of these operations determine only the order of the steps.
ClientKind DrillClientKind(const SwarmOptions& options);

class Drill final : public ClusterWorkload {
 public:
  // `world` must outlive the drill.
  Drill(World& world, const std::vector<Operation>& operations);

  // Called when the world's faults end.
  void Finish() override;
  void AfterEvent() override {
    if (backups_.has_value()) backups_->AfterEvent();
  }
  bool Complete(Runner& runner) override {
    return !backups_.has_value() || backups_->AwaitSchedule(runner);
  }
  // Runs the drill, at most until `last_event`. The world must not run
  // afterwards. Violations go to its findings.
  std::optional<Instant> RunEpilogue(uint64_t last_event) override {
    Run(last_event);
    return context_->site.now();
  }

 private:
  void Run(uint64_t last_event);

  World& world_;
  std::vector<Operation> steps_;
  std::optional<BackupClient> backups_;
  std::unique_ptr<DrillContext> context_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_DRILL_H_
