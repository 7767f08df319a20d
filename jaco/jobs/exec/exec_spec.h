// What an exec session does. A plain command needs only kArgument frames. All
// else travels in kOption frames, which older supervisors do not know.

#ifndef JACO_JOBS_EXEC_EXEC_SPEC_H_
#define JACO_JOBS_EXEC_EXEC_SPEC_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::jobs {

inline constexpr size_t kForwardedPortsMax = 64;

// The kArgument that precedes kOption frames. An older supervisor skips the
// options and fails to start this command, so it cannot run the real command
// without its options.
inline constexpr char kUnrunnableCommand[] = "/dev/null/needs-exec-options";

struct ForwardedPort {
  uint16_t inner = 0;  // For a task with a network namespace.
  // For a task on the node's network. 0 unless the allocation owns the port.
  uint16_t on_node = 0;
  std::string node_address = {};
};

struct ExecSpec {
  // The values of `copy`. The input or the output is a tar archive.
  static constexpr char kCopyOut[] = "out";
  // The archive has one file or one directory, which is called `name`.
  static constexpr char kCopyFileIn[] = "file";
  static constexpr char kCopyDirectoryIn[] = "directory";
  static constexpr char kCopyArchiveIn[] = "archive";

  // Applies the data of a kOption frame. Returns false if it is unknown or
  // invalid.
  bool SetOption(absl::string_view option);
  // Returns the data of the kOption frames for this spec.
  std::vector<std::string> Options() const;

  std::vector<std::string> words;
  std::vector<std::string> variables;  // NAME=VALUE.
  std::string user;                    // USER[:GROUP] of the container.
  std::string directory;
  bool detach = false;

  // If set, the session copies files at `path` instead of running a command.
  std::string copy;
  std::string path;
  std::string name;
  bool keeps_owners = false;
  bool follows_link = false;

  // If set, the session speaks the protocol of transport/port_multiplexer.h.
  std::vector<ForwardedPort> ports;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_EXEC_EXEC_SPEC_H_
