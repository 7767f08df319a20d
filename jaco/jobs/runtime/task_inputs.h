// Writes a task's input files.

#ifndef JACO_JOBS_RUNTIME_TASK_INPUTS_H_
#define JACO_JOBS_RUNTIME_TASK_INPUTS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// Makes the entry of `spec.files` that `spec.command` names executable. `home`
// is the task's directory on the host. Only `spec` changes, so no link that a
// task has created can redirect the change to another file.
void MakeCommandFileExecutable(const std::string& home, ProcessSpec& spec);

// Atomically replaces each of `files` in the directory of `task`, creating
// parent directories as needed. New files and directories belong to the owner
// of their parent directory. An executable file stays executable. A symlink in
// a path is an error. Blocks.
absl::Status WriteTaskFiles(const std::string& allocation_path,
                            const std::string& task,
                            const std::vector<TaskFile>& files);

}  // namespace jaco::env

#endif  // JACO_JOBS_RUNTIME_TASK_INPUTS_H_
