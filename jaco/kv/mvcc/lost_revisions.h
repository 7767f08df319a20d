// After a restore or a forced recovery, clients may have seen revisions that
// the store has lost. The store must continue above them.

#ifndef JACO_KV_MVCC_LOST_REVISIONS_H_
#define JACO_KV_MVCC_LOST_REVISIONS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Returns the revision at which a store at `revision` continues after a loss.
// That is the time in microseconds, which also exceeds the revisions of earlier
// recoveries from the same data. If the clock is not set or is behind the
// revision, the revision rises by a billion instead.
Revision RevisionAfterLoss(Revision revision, int64_t time_unix_us);

// The epoch rises by 1 with a forced recovery, and by this much with a restore.
inline constexpr uint64_t kEpochsPerRestore = 1000;

// Returns the record that says that the losses up to `epoch` were skipped.
MetadataEdit EpochMetadata(uint64_t epoch);
// Returns true if `store` has yet to skip the losses up to `epoch`.
absl::StatusOr<bool> MustSkipRevisions(Store& store, uint64_t epoch);

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_LOST_REVISIONS_H_
