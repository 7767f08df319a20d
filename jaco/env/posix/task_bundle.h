// The files from which runc starts an isolated task. They are in bundle/ of its
// control directory:
//
//   rootfs/         its image, which lasts through its restarts; or mount
//   points image.json      the configuration of that image boot            the
//   boot in which that was unpacked: it is not synced passwd, group   those of
//   /etc, with the allocation's user config.json, runc/   runc's

#ifndef JACO_ENV_POSIX_TASK_BUNDLE_H_
#define JACO_ENV_POSIX_TASK_BUNDLE_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/env/posix/task_protocol.h"

namespace jaco::env {

std::string BundlePath(const TaskOrder& order);

// Makes the bundle, the directories that the task sees, and its files. The
// errors are those of UnpackImage. The call blocks.
absl::Status MakeBundle(const TaskOrder& order, uint64_t brand, pid_t keeper);

// The command and the args of `spec`, as the task of `order` finds them.
std::vector<std::string> CommandWithin(const TaskOrder& order,
                                       const ProcessSpec& spec);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_BUNDLE_H_
