// Corrupts files without knowing their format.

#ifndef JACO_SIM_PROCESS_FILE_CORRUPTION_H_
#define JACO_SIM_PROCESS_FILE_CORRUPTION_H_

#include <optional>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

// Returns true for bit-rot, lost-write, misdirected-write and unreadable.
bool IsFileCorruption(FaultKind kind);

// Corrupts one sector of a random file. Returns a description for the trace, or
// nullopt if no file has contents.
std::optional<std::string> CorruptRandomFile(SimFileSystem& files,
                                             FaultKind kind, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_PROCESS_FILE_CORRUPTION_H_
