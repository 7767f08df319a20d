// Collects the keys that one revision will delete, a slice at a time.

#ifndef JACO_KV_MVCC_REMOVAL_H_
#define JACO_KV_MVCC_REMOVAL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/status/statusor.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Appends deletions for up to `rows_max` more keys of `range` to `found`, which
// holds the results of earlier calls. Returns true when all keys have been
// collected. The store must not be written between calls. Propagates errors
// from `rows`.
absl::StatusOr<bool> FindInRange(Store& rows, const KeyRange& range,
                                 int64_t rows_max, std::vector<Change>* found);
// Like FindInRange, but for a set of `keys`, all of which must exist.
absl::StatusOr<bool> FindKeys(Store& rows,
                              const absl::btree_set<std::string>& keys,
                              int64_t rows_max, std::vector<Change>* found);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_REMOVAL_H_
