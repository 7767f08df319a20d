// The OCI bundle from which runc starts an isolated task. It is stored in
// bundle/ in the task's control directory:
//
//   rootfs/        the image (see task_root.h), or just mount points
//   passwd, group  copies from /etc, with the allocation's user added
//   hosts, hostname, resolv.conf
//                  the task's own versions of these files in /etc
//   volumes/       a directory for each VOLUME of a container's image
//   config.json    a symlink to runc's configuration, which is in memory
//   runc/          runc's state

#ifndef JACO_AGENT_CONTAINER_TASK_BUNDLE_H_
#define JACO_AGENT_CONTAINER_TASK_BUNDLE_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

std::string BundlePath(const LaunchSpec& launch_spec);

// Returns true if the task asks for an init process and the node has tini.
bool RunsUnderTini(const Isolation& isolation);

// Creates the bundle and the task's directories and files, and writes runc's
// configuration to `config_path`. Returns the image's configuration, or
// kUnavailable if the image may become available. Blocks. The mounts exist only
// for the calling process and its children.
absl::StatusOr<ImageConfig> MakeBundle(const LaunchSpec& launch_spec,
                                       uint64_t brand, pid_t keeper,
                                       const std::string& config_path);

// Returns the command and arguments of `spec`, with paths as seen inside the
// task of `launch_spec`.
std::vector<std::string> CommandWithin(const LaunchSpec& launch_spec,
                                       const ProcessSpec& spec);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_TASK_BUNDLE_H_
