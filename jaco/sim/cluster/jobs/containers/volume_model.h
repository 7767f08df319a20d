// A reference model of what a generated group needs from a node besides
// constraints. It reads job specifications and rows, not the bindings and
// indexes that the scheduler relies on.

#ifndef JACO_SIM_CLUSTER_JOBS_CONTAINERS_VOLUME_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_CONTAINERS_VOLUME_MODEL_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// An existing or possible allocation.
struct SlotOnNode {
  const jobs::Job& job;
  const jobs::Group& group;
  uint32_t slot;
  const jobs::Host& host;
};
// The allocation's node must exist.
SlotOnNode SlotOf(const jobs::JobTables& tables, const jobs::Allocation& one);

struct VolumeUse {
  std::string name;
  bool writes = false;
  const jobs::VolumeRequest* request = nullptr;  // Null for a named volume.
  const jobs::Volume* row = nullptr;     // The volume on this node, if any.
  const jobs::Volume* oldest = nullptr;  // The oldest of this name on any node.
  const jobs::VolumeClaim* claim = nullptr;  // Only for a sticky request.
};
std::vector<VolumeUse> VolumeUsesOf(const jobs::JobTables& tables,
                                    const SlotOnNode& at);

// Returns true if the node is in the job's pool, and has the networks and
// allows the privileges that the group needs.
bool SupportsGroup(const jobs::Job& job, const jobs::Group& group,
                   const jobs::Host& host);
// Returns true if the node has the slot's volumes or may create them.
bool OffersVolumes(const jobs::JobTables& tables, const SlotOnNode& at);
// Returns true if both would write to a volume that one of them must have to
// itself.
bool AreRivalWriters(const jobs::JobTables& tables, const SlotOnNode& a,
                     const SlotOnNode& b);

// Returns true if `devices` has what the group requests, apart from `taken`.
bool OffersDevices(
    const jobs::Group& group,
    const google::protobuf::RepeatedPtrField<jobs::DeviceGroup>& devices,
    const std::set<std::string>& taken = {});
std::set<std::string> DeviceNamesOf(const jobs::Allocation& one);

jobs::Resources PredictResources(const jobs::Group& group,
                                 const jobs::Host& host);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_CONTAINERS_VOLUME_MODEL_H_
