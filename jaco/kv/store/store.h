// The multi-version storage interface below the key store's state machine. A
// Store holds the latest rows, the rows at every revision that has not been
// compacted, and the changes that each revision made.

#ifndef JACO_KV_STORE_STORE_H_
#define JACO_KV_STORE_STORE_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/store/value.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// A store-wide counter that increases with each write. An empty store is at
// kFirstRevision.
using Revision = int64_t;
inline constexpr Revision kFirstRevision = 1;

// One version of a key: its value after a write, and etcd's per-key metadata.
struct Row {
  Revision create_revision = 0;
  Revision mod_revision = 0;
  int64_t version = 0;  // Number of writes since creation, starting at 1.
  int64_t lease = 0;    // 0 if the key has no lease.
  Value value;

  friend bool operator==(const Row&, const Row&) = default;
};

// The change that one revision made to one key.
struct Change {
  std::string key;
  std::optional<Row> now;     // nullopt if the key was deleted.
  std::optional<Row> before;  // nullopt if the key did not exist.
};

// Identifies a change by its revision and its position within that revision.
struct Place {
  Revision revision = 0;
  uint32_t order = 0;

  friend auto operator<=>(const Place&, const Place&) = default;
};
// Returns the first place after all changes of `revision`.
inline Place After(Revision revision) { return {revision + 1, 0}; }

// Sets a metadata record, or removes it if `value` is nullopt. Metadata is
// state other than keys, such as a lease or an alarm.
struct MetadataEdit {
  std::string name;
  std::optional<std::string> value;
};

// Records whose names start with this prefix are large and short-lived. A store
// on disk does not keep their values in memory.
inline constexpr absl::string_view kBulkMetadataPrefix = "bulk/";

// The keys k with begin <= k < end.
struct KeyRange {
  std::string begin;
  std::optional<std::string> end;  // nullopt means no upper bound.

  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

// An atomic write of at most one revision. A log entry usually produces one
// batch. An entry that creates several revisions, or a very large one, produces
// several batches.
struct Batch {
  // The last log entry that is completely applied once this batch is written.
  raft::LogIndex applied;
  // The revision of `changes`. It is the store's current revision if `changes`
  // is empty or continues that revision.
  Revision revision = 0;
  std::vector<Change> changes;  // In the order of the operations.
  std::vector<MetadataEdit> notes;
  // True for the batches of a CommandGroup. They must be flushed together, so
  // they may overfill the write buffer.
  bool in_group = false;
  // True if the next batch with changes will add them to the same revision.
  bool is_partial = false;
};

// Not thread-safe. Any call may block on disk I/O. The same sequence of calls
// returns the same results on every server. Any call may return kDataLoss for
// corruption, or a file system error. The store is unusable after an error.
class Store {
 public:
  // Visitors return false to stop the iteration.
  using Visit = absl::FunctionRef<bool(absl::string_view key, const Row&)>;
  using VisitChange = absl::FunctionRef<bool(Revision, const Change&)>;
  using VisitMetadata =
      absl::FunctionRef<bool(absl::string_view name, absl::string_view value)>;

  virtual ~Store() = default;

  virtual raft::LogIndex applied() const = 0;
  virtual Revision revision() const = 0;
  // Returns the revision below which history has been discarded, or 0 if the
  // store was never compacted.
  virtual Revision compacted() const = 0;
  // Returns 0 if revision() is complete, and otherwise the number of changes
  // that it has so far. The store may be reopened in that state.
  virtual uint32_t partial_changes() const = 0;

  // Returns the latest row of `key`, or nullopt if the key does not exist.
  virtual absl::StatusOr<std::optional<Row>> Get(absl::string_view key) = 0;

  // Hints that `Get` will soon be called for `keys`, so that the store can
  // prefetch them in one batch.
  virtual absl::Status Expect(absl::Span<const absl::string_view> keys) = 0;

  // Visits the rows in `range` that are live at revision `at`, in key order.
  // Requires compacted() <= `at` <= revision().
  virtual absl::Status Scan(const KeyRange& range, Revision at,
                            Visit visit) = 0;

  // Like `Scan`, but may leave values empty to avoid reading them.
  virtual absl::Status ScanKeys(const KeyRange& range, Revision at,
                                Visit visit) {
    return Scan(range, at, visit);
  }

  // Like `Scan`, but a large value may be a reference. Such a row can be the
  // `before` row of a change, as long as it is still the latest.
  virtual absl::Status ScanReferences(const KeyRange& range, Revision at,
                                      Visit visit) {
    return Scan(range, at, visit);
  }

  // Returns the number of rows that `Scan` would visit, without reading them.
  // Returns nullopt if the caller has to scan instead. Whether that happens can
  // differ between servers; see Backend::LoadIndex.
  virtual std::optional<int64_t> Count(const KeyRange& /*range*/,
                                       Revision /*at*/) const {
    return std::nullopt;
  }

  // Visits the changes of revision `from` and later, in order. `from` must be
  // positive. Changes after revision compacted() are complete. Changes before
  // it may be skipped or lack their `before` row. Changes at exactly
  // compacted() are complete unless that revision replaced a lot of data or
  // Backend::Defragment has been called.
  absl::Status Replay(Revision from, VisitChange visit) {
    return ReplayFrom({from, 0}, visit);
  }
  // Like `Replay`, but may start in the middle of a revision.
  virtual absl::Status ReplayFrom(Place from, VisitChange visit) = 0;
  // Like `ReplayFrom`, but a large value may be a reference, which `visit` can
  // pass to `Load`.
  virtual absl::Status ReplayReferences(Place from, VisitChange visit) {
    return ReplayFrom(from, visit);
  }
  // Replaces a reference in a row of `key` with its value.
  virtual absl::Status Load(absl::string_view /*key*/, Row& /*row*/) {
    return absl::OkStatus();
  }

  // Visits the metadata records whose names start with `prefix`, in name order.
  virtual absl::Status ScanMetadata(absl::string_view prefix,
                                    VisitMetadata visit) = 0;

  // Applies `batch` atomically; all later calls see it. Batches become durable
  // later, in order. Never rejects a batch: if the disk is too slow, the caller
  // waits before it writes (see RocksDbStore::HasRoom). The revisions in a row
  // must be those of the batches that created and wrote it, or else history
  // must be compacted up to this batch before it is read.
  virtual absl::Status Write(Batch batch) = 0;

  // Discards history before `revision`. The newest row of each key at or before
  // `revision` stays readable, and the changes made at `revision` can still be
  // replayed. Disk space is reclaimed later. Requires compacted() < `revision`
  // <= revision().
  virtual absl::Status Compact(raft::LogIndex applied, Revision revision) = 0;

  // Jumps ahead to `revision`, keeping the latest rows and discarding all
  // history. This is for a store restored from a snapshot: the original may
  // have created further revisions that differ from the ones this store will
  // create. Both arguments must be larger than their current values.
  virtual absl::Status SkipTo(raft::LogIndex applied, Revision revision) = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_STORE_H_
