// The way from a supervisor's order to the running command.

#ifndef JACO_ENV_POSIX_TASK_LAUNCH_H_
#define JACO_ENV_POSIX_TASK_LAUNCH_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/posix/task_protocol.h"

namespace jaco::env {

struct TaskUser {
  std::string name;
  uid_t uid = 0;
  gid_t gid = 0;
  std::string home;
  std::vector<gid_t> groups;
};

// The user of that name or number; for an empty one, this process's. An error
// for one that does not exist, or that this process cannot become.
absl::StatusOr<TaskUser> FindTaskUser(const std::string& name);

// Makes the directories of the allocation and that of the task, closed to all
// but root and the users of the allocation's tasks. Root owns alloc/ and
// alloc/logs, and a task can replace neither. On a file system without ACLs it
// can, and a second user is an error there. The umask is 0.
absl::Status MakeTaskDirectories(const TaskOrder& order, const TaskUser& user);

// The launch of an isolated task may also say these two on its report.
inline constexpr absl::string_view kTaskWord = "task";         // its pid
inline constexpr absl::string_view kNoImageWord = "no-image";  // the reason

struct TaskLaunch {
  pid_t supervisor = 0;
  uint64_t brand = 0;
  int out = -1;
  int err = -1;
  // This socket is closed by exec. Before that it may be sent kNoteWord, and
  // kEndWord with the bare reason why the command does not start.
  int report = -1;
};

// Turns the child of a fork, in a process with one thread, into the task. A
// task of a named user also gets HOME and USER, unless its spec has them.
[[noreturn]] void BecomeTask(const TaskOrder& order, const TaskUser& user,
                             const TaskLaunch& launch);

// Starts the command of `script` as the task of `order` was started, with both
// of its streams on `out`. The result is its pid.
absl::StatusOr<pid_t> StartLikeTask(TaskOrder order, const TaskUser& user,
                                    uint64_t brand, const ProcessSpec& script,
                                    int out);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_LAUNCH_H_
