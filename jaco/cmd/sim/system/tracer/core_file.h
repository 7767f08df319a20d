// Writes an ELF core file of a traced process, for gdb.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_CORE_FILE_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_CORE_FILE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/cmd/sim/system/tracer/tracee.h"

namespace jaco::sim {

struct CoreThread {
  const Tracee* tracee;
  int id;  // As the program knows it.
};

// `threads` are those of one process, and gdb shows the first. `signal` is the
// one that ended the process, or 0.
absl::Status WriteCoreFile(const std::string& path,
                           const std::vector<CoreThread>& threads, int signal);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_CORE_FILE_H_
