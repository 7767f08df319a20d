// Ways to get rid of the processes and files that a task leaves.

#ifndef JACO_ENV_POSIX_TASK_REMAINS_H_
#define JACO_ENV_POSIX_TASK_REMAINS_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

namespace jaco::env {

// A brand is a random number by which the processes of one start of a task are
// found when their supervisor is dead. They carry it as their soft limit of
// file locks, which Linux does not enforce and hands on through fork, exec and
// setsid. Unlike a pid it means nobody else later, or after a reboot.
//
// The result is 0, which is no brand, where the hard limit leaves no room.
uint64_t NewBrand();
void TakeBrand(uint64_t brand);
// Sends SIGKILL to all that carry the brand; false when none was alive.
bool KillBranded(uint64_t brand);

// The same for the processes in the directory of a cgroup.
bool KillBrandedIn(const std::string& cgroup, uint64_t brand);

// The cgroups of an isolated task are named after its brand.
std::string CgroupName(uint64_t brand);
// Their directories, one in each hierarchy.
std::vector<std::string> CgroupsOf(uint64_t brand);
// The result is false while a process is left in one.
bool RemoveCgroups(uint64_t brand);

// Takes one step against what a dead supervisor has left. The result is true
// when nothing is left.
bool ClearRemains(uint64_t brand);

// The children of this process.
std::vector<pid_t> Children();
// Sends them SIGKILL.
void KillChildren();

// Deletes `records`, which has the control directories of an allocation, and so
// ends what still runs of its tasks. The call blocks until then, or for
// seconds.
void RemoveRecordsAndTasks(const std::string& records);

// Deletes `path` and all below it, however deep. Links are not followed, and
// other mounts not entered. The result is false when something is left.
bool RemoveTree(const std::string& path);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_REMAINS_H_
