// Freezes the tasks that write to a worker's volumes. A node has one pause at a
// time.
//
// A guard process freezes and thaws. It does no other I/O, and thaws when the
// time limit passes or the worker or the agent exits.

#ifndef JACO_AGENT_COPIER_TASK_PAUSE_H_
#define JACO_AGENT_COPIER_TASK_PAUSE_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent::copier {

// How often a copy is tried if the files change during the pause.
inline constexpr int kPauseAttemptsMax = 3;

class TaskPause {
 public:
  TaskPause(Worker& worker, std::vector<std::string> paths)
      : worker_(worker), paths_(std::move(paths)) {}
  ~TaskPause() { Thaw(); }

  // Freezes the tasks, calls `prepare`, and records the state of the files.
  absl::Status Begin(const std::function<absl::Status()>& prepare = {});
  // Fails if the pause has reached its time limit.
  absl::Status Check() const;
  // Thaws the tasks, and adds the time to the worker's result. Fails like
  // Check, or with kAborted if a file has changed, as when another task has
  // started.
  absl::Status End();

 private:
  absl::Status Freeze();
  absl::Status AwaitFrozen() const;
  // Repeats Freeze while that would catch an SQLite file without its journal.
  absl::Status FreezeBetweenCommits();
  void Thaw();

  Worker& worker_;
  const std::vector<std::string> paths_;
  Child guard_;
  env::Descriptor channel_;
  Instant start_;
  uint64_t digest_ = 0;
};

// Thaws the tasks of a guard that was killed. `root` is the agent's directory.
void ThawLeftovers(const std::string& root);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_TASK_PAUSE_H_
