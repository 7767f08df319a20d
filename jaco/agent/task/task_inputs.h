// Writes and opens a task's files, without following the task's symlinks.

#ifndef JACO_AGENT_TASK_TASK_INPUTS_H_
#define JACO_AGENT_TASK_TASK_INPUTS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/processes.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// Makes the entry of `spec.files` that `spec.command` names executable. `home`
// is the task's directory on the host. Only `spec` changes, so no link that a
// task has created can redirect the change to another file.
void MakeCommandFileExecutable(const std::string& home, ProcessSpec& spec);

// All methods block. Paths are relative to the task's directory, and a symlink
// in a path is an error. The task's user is the owner of local/.
class TaskDirectory {
 public:
  // `secrets` is the task's open tmpfs, or -1 to use secrets/ as this process
  // sees it.
  TaskDirectory(const std::string& allocation_path, std::string task,
                int secrets = -1);

  const std::string& task() const { return task_; }

  // Replaces each of `files`, creating parent directories as needed. An
  // executable file stays executable.
  absl::Status Write(const std::vector<TaskFile>& files) const;

  // Gives root's files at and below `paths` to the task's user.
  absl::Status GiveToUser(const std::vector<std::string>& paths) const;

  // Returns an O_PATH descriptor of a file below the allocation's directory. If
  // `creates` is set, a missing file becomes a directory.
  absl::StatusOr<env::Descriptor> Find(const std::string& path,
                                       bool creates) const;

 private:
  std::vector<std::string> Resolve(const std::string& path) const;
  absl::StatusOr<env::Descriptor> OpenParent(
      const std::vector<std::string>& names, bool creates) const;
  bool MakeDirectory(int at, const std::string& name) const;
  absl::Status WriteOne(const TaskFile& file) const;
  bool Fill(int made, const TaskFile& file, mode_t mode) const;
  bool Replace(int at, const std::string& name, const TaskFile& file) const;
  bool GiveTree(const env::Descriptor& file, int depth) const;

  const env::Descriptor allocation_;
  const std::string task_;
  const int secrets_;
  uid_t uid_ = 0;
  gid_t gid_ = 0;
};

// Makes TaskDirectory::Write change `file` in place from now on, because a bind
// mount of the file would not show a replacement.
void MarkAsMounted(const env::Descriptor& file);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_TASK_INPUTS_H_
