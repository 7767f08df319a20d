#ifndef JACO_KV_MIGRATION_STORE_COMPARISON_H_
#define JACO_KV_MIGRATION_STORE_COMPARISON_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "jaco/kv/migration/follow_clients.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Compares the keys, values, revisions, versions and lease IDs of two stores,
// one page at a time. Each page may use a later revision, so a compaction does
// not restart the comparison.
class StoreComparison {
 public:
  // Tries to compare the next page. Returns data_loss if the stores differ.
  // REQUIRES: !done()
  absl::Status Step(StoreReader& source, StoreReader& target, Revision at);

  bool done() const { return done_; }
  int64_t keys() const { return keys_; }

 private:
  std::string next_key_ = std::string(1, '\0');
  int64_t page_keys_ = 16;
  int64_t keys_ = 0;
  bool done_ = false;
};

// Returns data_loss unless the stores now have the same revision and the same
// number of keys.
absl::Status CompareTotals(StoreReader& source, StoreReader& target);

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_STORE_COMPARISON_H_
