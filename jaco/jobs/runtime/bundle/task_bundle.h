// The OCI bundle from which runc starts an isolated task. It is stored in
// bundle/ in the task's control directory:
//
//   rootfs/        the image (see task_root.h), or just mount points
//   passwd, group  copies from /etc, with the allocation's user added
//   config.json    runc's configuration
//   runc/          runc's state

#ifndef JACO_JOBS_RUNTIME_BUNDLE_TASK_BUNDLE_H_
#define JACO_JOBS_RUNTIME_BUNDLE_TASK_BUNDLE_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/jobs/runtime/task_protocol.h"

namespace jaco::env {

std::string BundlePath(const LaunchSpec& launch_spec);

// Creates the bundle and the task's directories and files. Returns the errors
// of TaskRoot. Blocks. An image is mounted only for the calling process and its
// children.
absl::Status MakeBundle(const LaunchSpec& launch_spec, uint64_t brand,
                        pid_t keeper);

// Returns the command and arguments of `spec`, with paths as seen inside the
// task of `launch_spec`.
std::vector<std::string> CommandWithin(const LaunchSpec& launch_spec,
                                       const ProcessSpec& spec);

}  // namespace jaco::env

#endif  // JACO_JOBS_RUNTIME_BUNDLE_TASK_BUNDLE_H_
