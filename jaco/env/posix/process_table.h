// Reads the process table in /proc.

#ifndef JACO_ENV_POSIX_PROCESS_TABLE_H_
#define JACO_ENV_POSIX_PROCESS_TABLE_H_

#include <sys/types.h>

#include <cstddef>
#include <string>
#include <vector>

namespace jaco::env {

// Positions in the result of StatFields.
inline constexpr size_t kStateField = 0;
inline constexpr size_t kParentField = 1;
inline constexpr size_t kThreadsField = 17;

// Returns the fields of /proc/PID/stat that follow the command name, up to
// kThreadsField. `process` is an open /proc/PID directory. The fields are empty
// if the process no longer exists.
std::vector<std::string> StatFields(int process);

// Returns the children of this process.
std::vector<pid_t> Children();

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_PROCESS_TABLE_H_
