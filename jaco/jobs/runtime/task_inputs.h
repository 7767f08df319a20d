// Writes a task's input files.

#ifndef JACO_JOBS_RUNTIME_TASK_INPUTS_H_
#define JACO_JOBS_RUNTIME_TASK_INPUTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// Atomically replaces each of `files` in the directory of `task`, creating
// parent directories as needed. New files and directories belong to the owner
// of their parent directory. A symlink in a path is an error. Blocks.
absl::Status WriteTaskFiles(const std::string& allocation_path,
                            const std::string& task,
                            const std::vector<TaskFile>& files);

}  // namespace jaco::env

#endif  // JACO_JOBS_RUNTIME_TASK_INPUTS_H_
