// The files that a task is given.

#ifndef JACO_ENV_POSIX_TASK_INPUTS_H_
#define JACO_ENV_POSIX_TASK_INPUTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// Replaces the files in the directory of `task`, each at once, and makes the
// directories on their way. What is made belongs to the owner of the directory
// that it is in. A link on the way is an error. The call blocks.
absl::Status WriteTaskFiles(const std::string& allocation_path,
                            const std::string& task,
                            const std::vector<TaskFile>& files);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_INPUTS_H_
