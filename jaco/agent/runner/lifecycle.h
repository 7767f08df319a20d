// Classifies tasks by their lifecycle hooks. See
// docs/manual/reference/agent.md.

#ifndef JACO_AGENT_RUNNER_LIFECYCLE_H_
#define JACO_AGENT_RUNNER_LIFECYCLE_H_

#include "jaco/jobs/model/job.pb.h"

namespace jaco::agent {

inline bool IsMain(const jobs::Task& task) {
  return task.lifecycle().hook() == jobs::Lifecycle::HOOK_NONE;
}
inline bool IsPrestart(const jobs::Task& task) {
  return task.lifecycle().hook() == jobs::Lifecycle::HOOK_PRESTART;
}
inline bool IsPoststop(const jobs::Task& task) {
  return task.lifecycle().hook() == jobs::Lifecycle::HOOK_POSTSTOP;
}
inline bool IsSidecar(const jobs::Task& task) {
  return task.lifecycle().sidecar() && !IsMain(task) && !IsPoststop(task);
}
// Returns true for a hook task that is done once it exits with status 0.
inline bool IsEphemeral(const jobs::Task& task) {
  return !IsMain(task) && !IsSidecar(task);
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_RUNNER_LIFECYCLE_H_
