// Cleanup of the processes and files that a task leaves behind.

#ifndef JACO_AGENT_TASK_TASK_REMAINS_H_
#define JACO_AGENT_TASK_TASK_REMAINS_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace jaco::agent {

// A brand is a random number that identifies the processes of one task attempt,
// so that they can be found after their supervisor has died. It is stored as
// the soft limit on file locks, which Linux does not enforce and preserves
// across fork, exec and setsid. Unlike a pid, it is not reused later or after a
// reboot.
//
// Returns a new brand, or 0 (no brand) if the hard limit is too low.
uint64_t NewBrand();
void TakeBrand(uint64_t brand);
// Sends SIGKILL to all processes with `brand`. Returns false if none was alive.
bool KillBranded(uint64_t brand);

// Returns all processes that have a brand.
using PidsByBrand = std::map<uint64_t, std::vector<pid_t>>;
PidsByBrand BrandedProcesses();

// Like KillBranded, but only for the processes in the cgroup directory
// `cgroup`.
bool KillBrandedIn(const std::string& cgroup, uint64_t brand);

// Returns the cgroup name of an isolated task, which is derived from its brand.
std::string CgroupName(uint64_t brand);
// Returns the task's cgroup directories, one in each hierarchy.
std::vector<std::string> CgroupsOf(uint64_t brand);
// Removes the task's cgroups. If one still contains processes, sends them
// SIGKILL and returns false.
bool RemoveCgroups(uint64_t brand);

// Makes one attempt to clean up after a dead supervisor. Returns true if
// nothing is left.
bool CleanUpLeftovers(uint64_t brand);

// Sends SIGKILL to the children of this process.
void KillChildren();

// Deletes `records`, which holds an allocation's control directories. This
// stops any of its tasks that still run. Blocks until they exit, for a few
// seconds at most.
void RemoveRecordsAndTasks(const std::string& records);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_TASK_REMAINS_H_
