// Determines what a job needs from the cluster, from its submitter and from a
// node.

#ifndef JACO_JOBS_MODEL_REQUIREMENTS_H_
#define JACO_JOBS_MODEL_REQUIREMENTS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

// Returns true for a task with the docker or podman driver.
inline bool IsContainer(const Task& task) {
  return task.driver() == "docker" || task.driver() == "podman";
}

// Returns what makes a valid job need feature level 8, such as "the docker
// driver", or an empty string if older servers accept and understand the job.
std::string WhyLevel8IsNeeded(const Job& job);

// Returns the first setting of the group that needs servers and agents of
// feature level 10, or an empty string.
std::string WhyLevel10IsNeeded(const Group& group);

// Returns true if an agent from before level 8 would not run the group as
// specified. The settings that DropWhatLevel7Ignores removes do not count.
// This compiles templates, so call it once per group and not once per node.
bool NeedsLevel8Agent(const Job& job, const Group& group);

// Removes the settings that older versions accept in a job file and ignore,
// such as memory_max, so that such files still run below feature level 8.
// Returns true if the job has changed.
bool DropWhatLevel7Ignores(Job& job);

// Returns true if the source of a bind mount is absolute, leaves the
// allocation's directory, or begins with a variable. Variables elsewhere in the
// source can change the result, so the agent asks again after substitution.
bool IsHostPath(absl::string_view source);

// Returns true for the node's files that every task may read.
inline bool IsTimeZoneFile(absl::string_view path) {
  return path == "/etc/localtime" || path == "/etc/timezone";
}

// The ways in which a task reaches beyond its sandbox. Each member names the
// first setting of its kind, for use in messages, or is empty.
struct HostAccess {
  bool any() const { return !paths.empty() || !privileges.empty(); }

  std::string paths;  // Bind mounts of the node's files.
  // `privileged`, devices, extra capabilities, the node's PID, IPC or UTS
  // namespace, and the like. The node's network does not count, because exec
  // tasks use it too.
  std::string privileges;
};
HostAccess HostAccessOf(const Task& task);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_REQUIREMENTS_H_
