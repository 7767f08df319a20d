// The sandbox of an isolated task, as managed by its supervisor.
//
// The init process of the task's PID namespace is the keeper, a child of the
// supervisor that only reaps orphans. Signals therefore work for the task as
// for any ordinary process. The keeper exits with the supervisor, and the
// kernel then kills everything in the namespace. runc sets up the rest of the
// sandbox and exits, and the task becomes a child of the supervisor.
//
// A Docker container has its own init process, unless it sets `init` on a node
// without tini, and a task may also use the host's PID namespace. The
// supervisor then has a guard instead, a child that kills the task's cgroups if
// the supervisor dies.

#ifndef JACO_AGENT_SUPERVISOR_SANDBOX_H_
#define JACO_AGENT_SUPERVISOR_SANDBOX_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/task/task_launch.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

class Sandbox {
 public:
  // `launch_spec` must specify an isolation and must outlive this object.
  Sandbox(const LaunchSpec& launch_spec, uint64_t brand)
      : launch_spec_(launch_spec), brand_(brand) {}

  bool has_terminal() const;
  // Returns true for the container of an attached `jaco compose run`. Its first
  // process only waits, and its command runs in the session of ForkOwnCommand.
  bool is_attached() const;

  // Starts the keeper or the guard. The calling process must be
  // single-threaded.
  absl::Status Begin();

  // Called in a forked child. Pulls the image and starts the task with runc.
  // Exits after sending kTaskWord, kNoImageWord or kEndWord on
  // TaskLaunch::report.
  [[noreturn]] void Build(const TaskLaunch& launch) const;

  // Looks up the task's cgroups. Call this once the task is running.
  void OnRunning();
  // Returns true if the OOM killer has killed one of the task's processes.
  bool HasRunOutOfMemory() const;
  const std::string& memory_events() const { return memory_events_; }
  // Like ForkScript, but runs the script inside the sandbox.
  void ForkScriptWithin(int channel) const;
  // Like ForkExec, inside the sandbox. `task` is the task's main process.
  // Unless `words` is empty, it replaces the command that the session asks for.
  void ForkExecWithin(int channel, pid_t task,
                      const std::vector<std::string>& words = {}) const;
  // Like ForkExecWithin, for the container's own command. Returns a child that
  // exits when the session is over, or -1.
  pid_t ForkOwnCommand(int channel, pid_t task) const;

  // Removes the cgroups, and the files of an unfinished pull. Call this after
  // all processes have exited.
  void End() const;

 private:
  absl::StatusOr<pid_t> RunTask(const TaskLaunch& launch) const;
  // Kills the processes in the task's cgroup that have `brand`.
  void Sweep(uint64_t brand) const;

  const LaunchSpec& launch_spec_;
  const uint64_t brand_;
  pid_t keeper_ = 0;  // 0 if there is a guard.
  // runc's configuration is a file in memory, because it has the environment.
  env::Descriptor config_;
  std::string config_path_;
  bool has_run_ = false;
  std::vector<std::string> cgroups_;
  std::string memory_events_;  // The file that counts OOM kills.
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_SUPERVISOR_SANDBOX_H_
