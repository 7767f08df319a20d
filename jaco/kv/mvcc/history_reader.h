// Hashes the changes that a store can still replay, for HashKV.

#ifndef JACO_KV_MVCC_HISTORY_READER_H_
#define JACO_KV_MVCC_HISTORY_READER_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/hash_sum.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Together with the keys at a revision, the previous rows of the changes
// determine every earlier revision.
class HistoryReader {
 public:
  // Reads up to `rows_max` more changes after the compacted revision and up to
  // `last`, which must be the same in each call. Returns true when all have
  // been read. Starts over after a compaction, and returns etcd's error if
  // `last` has been compacted. Propagates errors from `rows`.
  absl::StatusOr<bool> Step(Store& rows, Revision last, int64_t rows_max);

  // Is 0 without changes.
  Hash128 hash() const { return sum_.value(); }

 private:
  Revision compacted_ = -1;
  Place next_;
  HashSum sum_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_HISTORY_READER_H_
