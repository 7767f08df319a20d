// The steps that take a supervisor from a LaunchSpec to a running command.

#ifndef JACO_AGENT_TASK_TASK_LAUNCH_H_
#define JACO_AGENT_TASK_TASK_LAUNCH_H_

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/task/task_protocol.h"

namespace jaco::agent {

struct TaskUser {
  std::string name;
  uid_t uid = 0;
  gid_t gid = 0;
  std::string home;
  std::vector<gid_t> groups;
};

// Returns the user with this name or ID, or the current user if `name` is
// empty. Returns an error if the user does not exist or this process cannot
// switch to it.
absl::StatusOr<TaskUser> FindTaskUser(const std::string& name);

// Creates the directories of the allocation and the task, accessible only to
// root and the users of the allocation's tasks. Root owns alloc/ and
// alloc/logs, so a task cannot replace them. On a file system without ACLs a
// task can, and a second user is then an error. The umask must be 0.
absl::Status MakeTaskDirectories(const LaunchSpec& launch_spec,
                                 const TaskUser& user);

// The launcher of an isolated task may also send these on TaskLaunch::report.
inline constexpr absl::string_view kTaskWord = "task";  // Payload: the pid.
// Payload: the reason why the image is unavailable.
inline constexpr absl::string_view kNoImageWord = "no-image";
// Payload: the image's stop signal.
inline constexpr absl::string_view kStopSignalWord = "stop-signal";

struct TaskLaunch {
  pid_t supervisor = 0;
  uint64_t brand = 0;
  int out = -1;
  int err = -1;
  // A socket that exec closes. Before that, the launcher may send kNoteWord, or
  // kEndWord with just the reason why the command cannot start.
  int report = -1;
};

// Executes the task in the forked child of a single-threaded process. A task
// with a named user also gets HOME and USER, unless its spec sets them.
[[noreturn]] void BecomeTask(const LaunchSpec& launch_spec,
                             const TaskUser& user, const TaskLaunch& launch);

// Starts the command of `script` in the same way as the task of `launch_spec`,
// with `streams` as its stdin (-1 for none), stdout and stderr. A terminal
// becomes its controlling terminal. Returns its pid.
absl::StatusOr<pid_t> StartLikeTask(LaunchSpec launch_spec,
                                    const TaskUser& user, uint64_t brand,
                                    const ProcessSpec& script,
                                    const std::array<int, 3>& streams);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_TASK_LAUNCH_H_
