// Generates random writes and random queries for a Store.

#ifndef JACO_SIM_CLUSTER_KV_TESTING_STORE_SCRIPT_H_
#define JACO_SIM_CLUSTER_KV_TESTING_STORE_SCRIPT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/prng.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// One log entry: a write or a compaction.
struct Step {
  raft::LogIndex applied;
  std::optional<Batch> write;
  Revision compaction = 0;
};

// Returns a random step that is valid for the current state of `rows`. There
// are few keys and they share prefixes, so most changes hit an existing key.
Step DrawStep(Store& rows, Prng& prng);

absl::Status Run(const Step& step, Store& rows);

// Makes RocksDbStore treat its next flush as a large one, without changing the
// contents of the store.
absl::Status AddBallast(Store& rows);

// Makes half of the values of the steps count as large, and has the flushes
// drop old ones as soon as they can.
void SeparateSmallValues(KvDatabaseSizes& sizes);

// Runs random queries and returns their results as lines of text. The queries
// depend only on `prng` and on the revision counters of `rows`.
absl::StatusOr<std::vector<std::string>> Ask(Store& rows, Prng prng);
// Returns the entire observable state as lines of text. Two stores with the
// same result are equivalent.
absl::StatusOr<std::vector<std::string>> AskForAll(Store& rows);

}  // namespace jaco::kv

#endif  // JACO_SIM_CLUSTER_KV_TESTING_STORE_SCRIPT_H_
