// Injects corruption that no request would detect, for tests of the integrity
// checks.

#ifndef JACO_SIM_CLUSTER_KV_CORRUPTION_H_
#define JACO_SIM_CLUSTER_KV_CORRUPTION_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/base/prng.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

// Flips one bit in a random table file in `directory`. The server may be
// running. Returns the path of the file, or "" if there is none.
std::string FlipBitInTable(SimFileSystem& files, const std::string& directory,
                           Prng& prng);

// Returns the first corruption in a table file in `directory`. It reads a copy
// of `files`, so the simulation is not affected.
absl::Status VerifyTables(const SimFileSystem& files,
                          const std::string& directory);

// Ways in which a store can differ from the stores of other members while all
// of its own checksums and digests are valid.
enum class Divergence {
  kExtraLease,  // Invisible to reads and watches of keys.
  kExtraKey,    // Adds a key at a new revision.
};

// Modifies the key store in `directory`, whose server must be down. `id` must
// be positive; stores modified with different IDs also differ from each other.
// Returns false if the store has not been flushed yet.
bool DivergeKeys(SimFileSystem& files, const std::string& directory,
                 Divergence divergence, int id);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_CORRUPTION_H_
