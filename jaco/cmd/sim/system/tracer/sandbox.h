// The namespaces of one node, from a start to the next crash. They have no
// network interface but the loopback, and need no privileges.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_SANDBOX_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_SANDBOX_H_

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "jaco/cmd/sim/system/tracer/sandbox_root.h"
#include "jaco/cmd/sim/system/tracer/tracee.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {

class Sandbox {
 public:
  // `filter` is the seccomp program of the node's processes. Returns
  // kUnavailable if the host does not allow a step.
  static absl::StatusOr<std::unique_ptr<Sandbox>> Create(
      const GuestSpec& spec, const std::string& filter);
  // All processes of the node must have been reaped.
  ~Sandbox();

  // Creates the node's first process and returns its ID. The process is traced
  // and stopped, and executes the command when it resumes. Call this once.
  pid_t StartProgram();

  // The node's root directory.
  int root() const { return root_.get(); }
  // Returns true for a file system that the node may write to.
  bool OwnsDevice(dev_t device) const {
    return device == root_device_ || device == data_device_;
  }
  bool IsProcDevice(dev_t device) const { return device == proc_device_; }
  dev_t data_device() const { return data_device_; }
  dev_t pipe_device() const { return pipe_device_; }
  // Returns 1 or 2 if `inode` is the pipe of stdout or stderr, and otherwise 0.
  int OutputStreamOf(ino_t inode) const;

  // Connects `socket`, a new Unix stream socket of the node, and returns the
  // other end, which does not block.
  env::Descriptor ConnectToTracer(int socket) const;

 private:
  struct Output {
    env::Descriptor reader;
    ino_t inode = 0;
  };

  Sandbox() = default;
  absl::Status Attach(pid_t pid);

  // Process 1 of the node. It adopts orphans, and never runs after the start.
  std::optional<Tracee> init_;
  env::Descriptor root_;
  env::Descriptor listener_;
  dev_t root_device_ = 0;
  dev_t data_device_ = 0;
  dev_t pipe_device_ = 0;
  dev_t proc_device_ = 0;
  Output outputs_[2];
};

// These return an invalid descriptor on failure.
env::Descriptor OpenPidFd(pid_t pid);
// Duplicates descriptor `fd` of the process that `pidfd` refers to.
env::Descriptor BorrowDescriptor(int pidfd, int fd);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_SANDBOX_H_
