#ifndef JACO_AGENT_CONTAINER_NETWORK_SHARE_H_
#define JACO_AGENT_CONTAINER_NETWORK_SHARE_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Returns a mount of the file system that `share` describes, for AttachMount.
// `attributes` is a set of MOUNT_ATTR_ flags. Blocks until the server responds
// or the kernel gives up. Errors do not contain the values of options other
// than the server's name.
absl::StatusOr<env::Descriptor> NewShareMount(const TaskMount& share,
                                              uint32_t attributes);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_NETWORK_SHARE_H_
