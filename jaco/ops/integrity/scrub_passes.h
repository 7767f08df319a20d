// The scrub passes over the stores in a server's data directory.

#ifndef JACO_OPS_INTEGRITY_SCRUB_PASSES_H_
#define JACO_OPS_INTEGRITY_SCRUB_PASSES_H_

#include <array>
#include <cstdint>
#include <memory>

#include "absl/strings/string_view.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/integrity/scrubber.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

enum class DataStore : uint8_t { kKeys, kState, kSnapshots, kLog };
inline constexpr std::array kDataStores = {DataStore::kKeys, DataStore::kState,
                                           DataStore::kSnapshots,
                                           DataStore::kLog};

// Returns the name of the store's directory, such as "keys".
absl::string_view DirectoryOf(DataStore store);

// Returns a pass that verifies:
//
//   kKeys       every table file, and then all rows against their digests
//               (kv::ExportVerifier)
//   kState      every block of every table file, and the manifest
//   kSnapshots  the newest snapshot
//   kLog        every record
//
// A missing table, log segment or snapshot is corruption if the store still
// needs it. `node` and `keys` must outlive the pass. Only an urgent pass reads
// keys that are over their quota.
std::unique_ptr<ScrubPass> NewScrubPass(DataStore store, Node* node,
                                        ReplicatedKv* keys, bool is_urgent);

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_SCRUB_PASSES_H_
