// Emulates the instructions that read a clock or a random number without a
// system call. The kernel can trap rdtsc and rdtscp. rdrand, rdseed and rdpid
// are replaced by an invalid instruction when their code is mapped.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_INSTRUCTIONS_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_INSTRUCTIONS_H_

#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/cmd/sim/system/tracer/tracee.h"

namespace jaco::sim {

// Returns the offset of the opcode's last byte for each rdrand, rdseed and
// rdpid in `code`. Bytes within other instructions or within data are not
// reported.
std::vector<size_t> FindRandomInstructions(absl::string_view code);

struct MappedCode {
  uint64_t address;
  uint64_t size;
  uint64_t file_offset;
  // Identifies the file, or is null if it may change during the hunt.
  const struct stat* file;
};
void PatchRandomInstructions(const Tracee& tracee, const MappedCode& code);

// If the thread has stopped with a signal at one of these instructions,
// executes it and returns true. `time` is the node's monotonic clock.
bool EmulateInstruction(Tracee& tracee, Instant time, Prng& entropy);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_INSTRUCTIONS_H_
