// Gives a durable container what its predecessors on the node have left. All
// functions block, and can be repeated after a crash.

#ifndef JACO_AGENT_CONTAINER_INHERITED_FILES_H_
#define JACO_AGENT_CONTAINER_INHERITED_FILES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/task/task_inputs.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

// Returns the directory for a VOLUME of the image that the job does not mount.
std::string ImageVolumePath(const std::string& bundle,
                            const std::string& target);

// Returns the bundles of the task's predecessors, newest first.
std::vector<std::string> EarlierBundles(const LaunchSpec& launch_spec);

// Takes over the bundle of a predecessor with the same settings.
absl::Status InheritContainer(const LaunchSpec& launch_spec);

// Takes over a predecessor's directory for the VOLUME `target`, unless the task
// has one.
absl::Status InheritImageVolume(const LaunchSpec& launch_spec,
                                const std::string& target);

// Copies into the task's new volumes what a predecessor had at their targets.
absl::Status FillFromPredecessors(const LaunchSpec& launch_spec,
                                  const TaskDirectory& home,
                                  const Account& user);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_INHERITED_FILES_H_
