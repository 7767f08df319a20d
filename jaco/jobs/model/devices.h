// Matches the device requests of tasks with the devices of a node.

#ifndef JACO_JOBS_MODEL_DEVICES_H_
#define JACO_JOBS_MODEL_DEVICES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

using DeviceGroups = google::protobuf::RepeatedPtrField<DeviceGroup>;
using InstanceSet = std::set<absl::string_view>;

// Returns "0" for the instance "nvidia.com/gpu=0".
absl::string_view DeviceIdOf(absl::string_view instance);
bool WantsDevices(const Group& group);
// Returns the part of an allocation's `devices` that belongs to `task`.
std::vector<const DeviceGroup*> DevicesOfTask(const Group& group,
                                              const Task& task,
                                              const DeviceGroups& devices);

struct DeviceChoice {
  const DeviceRequest* unmet = nullptr;
  std::vector<DeviceGroup> devices = {};  // See Allocation.devices.
};
// Chooses instances that are not `taken` for all requests of the group's tasks.
DeviceChoice ChooseDevices(const Group& group, const HostFacts& facts,
                           InstanceSet taken);
// Returns true if `chosen` meets the group's requests with distinct instances
// that are not `taken`. Regular expressions are not evaluated; see
// Placement.matched_index.
bool AreDevicesAvailable(const Group& group, const HostFacts& facts,
                         const DeviceGroups& chosen, InstanceSet taken);

// Returns the sum of the affinity weights that the node's best instance for
// `request` earns, whether or not the instance is free.
int64_t BestDeviceAffinity(const DeviceRequest& request,
                           const HostFacts& facts);

// Returns a text such as "2 of nvidia/gpu with ${device.model} = T4".
std::string Describe(const DeviceRequest& request);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_DEVICES_H_
