#include "jaco/kv/mvcc/history_reader.h"

#include <utility>

#include "absl/status/status.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/range.h"

namespace jaco::kv {

absl::StatusOr<bool> HistoryReader::Step(Store& rows, Revision last,
                                         int64_t rows_max) {
  if (const auto at = RevisionToRead(rows, last); !at.ok()) return at.status();
  if (std::exchange(compacted_, rows.compacted()) != rows.compacted()) {
    next_ = After(compacted_);
    sum_ = HashSum();
  }
  int64_t count = 0;
  int64_t bytes = 0;
  bool all = true;
  const auto take = [&](Revision revision, const Change& change) {
    if (revision > last) return false;
    all = count < rows_max && bytes < kSliceBytesMax;
    if (!all) return false;
    ++count;
    bytes += BytesOf(change);
    next_ = {revision, revision == next_.revision ? next_.order + 1 : 1};
    const uint64_t before =
        change.before ? HashOfRow(change.key, *change.before).low : 0;
    sum_.Add(Murmur3(change.key,
                     {.high = static_cast<uint64_t>(revision), .low = before}));
    return true;
  };
  const absl::Status replayed = rows.ReplayReferences(next_, take);
  if (!replayed.ok()) return replayed;
  return all;
}

}  // namespace jaco::kv
