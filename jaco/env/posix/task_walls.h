// The walls around an isolated task, as its supervisor sees them.
//
// The first process of the task's name space of pids is a keeper, a child of
// the supervisor that only collects orphans. So signals mean to the task what
// they mean to any process, and the kernel kills all within when the keeper
// ends, as it does with the supervisor. runc builds the rest and goes away; the
// task becomes a child of the supervisor.

#ifndef JACO_ENV_POSIX_TASK_WALLS_H_
#define JACO_ENV_POSIX_TASK_WALLS_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/env/posix/task_launch.h"
#include "jaco/env/posix/task_protocol.h"

namespace jaco::env {

class TaskWalls {
 public:
  // `order` has an isolation, and outlives this object.
  TaskWalls(const TaskOrder& order, uint64_t brand)
      : order_(order), brand_(brand) {}

  // Starts the keeper. The process has one thread.
  absl::Status Begin();

  // Makes the child of a fork get the image and have runc start the task. It
  // ends after kTaskWord, kNoImageWord or kEndWord on the launch's report.
  [[noreturn]] void Build(const TaskLaunch& launch) const;

  // The task runs. Its cgroups are known from now on.
  void OnRunning();
  // Whether the kernel has killed one of its processes for lack of memory.
  bool HasRunOutOfMemory() const;
  // See ForkScript.
  void ForkScriptWithin(int channel) const;

  // Removes the cgroups, when all processes have ended.
  void End() const;

 private:
  const TaskOrder& order_;
  const uint64_t brand_;
  pid_t keeper_ = 0;
  std::vector<std::string> cgroups_;
  std::string memory_events_;  // the file that counts those kills
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_WALLS_H_
