#ifndef JACO_JOBS_RUNTIME_BUNDLE_TASK_DEVICES_H_
#define JACO_JOBS_RUNTIME_BUNDLE_TASK_DEVICES_H_

#include <vector>

#include "absl/status/status.h"
#include "jaco/env/processes.h"
#include "jaco/jobs/runtime/bundle/runc_config.h"

namespace jaco::env {

// Gives a Docker container its devices. A device with a CDI name also brings
// the variables, groups, hooks and mounts of its spec. The container's account
// and environment must be set. Returns kNotFound for a missing device.
absl::Status AddTaskDevices(Container& container,
                            std::vector<TaskMount>& mounts);

}  // namespace jaco::env

#endif  // JACO_JOBS_RUNTIME_BUNDLE_TASK_DEVICES_H_
