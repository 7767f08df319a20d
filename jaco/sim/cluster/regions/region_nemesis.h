// Injects the faults of a RegionWorld: those of the schedule, which strike
// single servers, and operations that strike whole regions.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_NEMESIS_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_NEMESIS_H_

#include <array>
#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/faults/link_faults.h"
#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// The kinds of fault that RegionNemesis can inject.
inline constexpr FaultKind kRegionFaultKinds[] = {
    FaultKind::kCrash,     FaultKind::kCrashInJob, FaultKind::kPause,
    FaultKind::kPartition, FaultKind::kOneWayCut,  FaultKind::kIsolate,
    FaultKind::kBridge,    FaultKind::kClog,       FaultKind::kReset,
    FaultKind::kDiskStall};

ClientKind RegionOutageKind(const SwarmOptions& options);

class RegionNemesis {
 public:
  // `world` must outlive this object.
  explicit RegionNemesis(RegionWorld& world);

  // These must be called in events of the world.
  void Strike(const Fault& fault);
  void Strike(const Operation& outage);
  void Crash(NodeNumber node, StopKind kind, Duration down_for);
  // Ends all faults.
  void Heal();

  uint64_t crashes() const { return crashes_; }

 private:
  void StrikeServer(const Fault& fault, NodeNumber node);
  void ResetStreams(const Fault& fault, const FaultTarget& target);
  void Pause(NodeNumber node, Duration length);
  void Resume(NodeNumber node);
  void Cut(const ServerList& from, const ServerList& to, Duration length);
  void UndoAfter(Duration length, env::Task undo);

  RegionWorld& world_;
  DrillSite& site_;
  const NodeNumber nodes_;
  const EventOwner owner_;
  LinkFaults links_;
  std::array<int, kNodesMax + 1> pauses_ = {};
  uint64_t crashes_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_NEMESIS_H_
