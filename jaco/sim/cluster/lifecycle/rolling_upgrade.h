// Upgrades the servers of a World one by one during its faults, and rolls some
// of them back.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_ROLLING_UPGRADE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_ROLLING_UPGRADE_H_

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/lifecycle/level_rules.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind UpgradeClientKind(const SwarmOptions& options);

// A request that needs `level` and that changes nothing.
struct LevelProbe {
  // Returns true if a server between the two levels may give `response`.
  bool Allows(const ApiResponse& response, uint32_t lowest,
              uint32_t highest) const;

  uint32_t level;
  const char* target;
  const char* body;
  const char* accepted;  // A part of the response at that level.
};

class RollingUpgrade final : public ClusterWorkload {
 public:
  // `world` must outlive this object.
  RollingUpgrade(World& world, const std::vector<Operation>& operations);
  ~RollingUpgrade() override { world_.SetFrameObserver(nullptr); }

  void AfterEvent() override;
  // Checks a frame that a server sends.
  void OnFrame(NodeNumber from, absl::string_view frame);
  // Upgrades the remaining servers of the healed world, and waits until the
  // cluster's level has risen. Returns false if the run must end.
  bool Complete(Runner& runner) override;

 private:
  void Perform(const Operation& operation);
  void Install(NodeNumber number, uint32_t level, Duration down_for);
  void Probe(Prng& prng);
  uint32_t ClusterLevel() const;
  bool IsHeldBack();
  void DisarmOldAlarm();

  World& world_;
  const uint32_t old_level_;
  const EventOwner owner_;
  ApiClient client_;
  LevelRules rules_;
  Instant next_disarm_ = Instant::Never();
  // The index at which a start of a node saw that its build is too old.
  std::map<std::pair<NodeNumber, uint64_t>, raft::LogIndex> outdated_at_;
  std::set<NodeNumber> upgraded_;  // At any time, even if rolled back since.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_ROLLING_UPGRADE_H_
