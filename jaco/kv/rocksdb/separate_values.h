// Reads the values that are stored apart from their rows. See
// docs/internals/decisions/0079-separate-values.md.

#ifndef JACO_KV_ROCKSDB_SEPARATE_VALUES_H_
#define JACO_KV_ROCKSDB_SEPARATE_VALUES_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Cheap to create. Its methods return kDataLoss for corruption, and file system
// errors.
class ValueReader {
 public:
  // Reads `db` at `snapshot`, or its current state if that is null.
  explicit ValueReader(KvDatabase& db,
                       const rocksdb::Snapshot* snapshot = nullptr)
      : db_(db), snapshot_(snapshot) {}

  enum class Caching : uint8_t { kNone, kFills, kReadsNoFile };

  // Replaces a reference in a row of `key` with its value.
  absl::Status Load(absl::string_view key, Row& row,
                    Caching caching = Caching::kNone) const;
  // The same for the previous row of a change at exactly the compacted
  // revision. Resets `before` if its value has been dropped.
  absl::Status LoadOldest(absl::string_view key,
                          std::optional<Row>& before) const;

  // Returns the encoding of `row` with its value instead of a reference, as in
  // an export of a store at revision `compacted`. The result may be a view of
  // `buffer`.
  absl::StatusOr<absl::string_view> Expand(const ChunkRow& row,
                                           Revision compacted,
                                           std::string& buffer) const;

  // Returns true if the latest row or a change after `revision` refers to the
  // value with `value_key`, or if a read fails.
  bool IsNeeded(absl::string_view value_key, Revision revision) const;

 private:
  // Returns false if the value does not exist.
  absl::StatusOr<bool> TryLoad(absl::string_view key, Row& row,
                               Caching caching) const;
  absl::StatusOr<bool> IsInHistory(absl::string_view key, Place place,
                                   Revision revision) const;

  KvDatabase& db_;
  const rocksdb::Snapshot* const snapshot_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_SEPARATE_VALUES_H_
