// Holds consecutive revisions of history in memory, indexed by key, so that
// many lagging watchers can be served from one read of the store.

#ifndef JACO_KV_WATCH_HISTORY_WINDOW_H_
#define JACO_KV_WATCH_HISTORY_WINDOW_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/watch/watch_events.h"

namespace jaco::kv {

// The maximum number of revisions in one response from history.
inline constexpr int64_t kResponseRevisionsMax = 1000;
// The size limit for one response from history. The response ends after the
// revision that reaches the limit.
inline constexpr int64_t kResponseBytesMax = int64_t{1} << 20;

class HistoryWindow {
 public:
  struct Progress {
    Revision next = 0;    // The first revision that the response leaves out.
    int64_t changes = 0;  // The changes in the range, before filters.
    int64_t bytes = 0;    // The approximate size of the events.
  };

  // Creates an empty window that will start at revision `from`. It ends before
  // any revision that is larger than `revision_bytes_max`.
  HistoryWindow(Revision from, int64_t revision_bytes_max)
      : from_(from), until_(from), revision_bytes_max_(revision_bytes_max) {}

  // The window has the revisions r with from() <= r < until().
  Revision from() const { return from_; }
  Revision until() const { return until_; }
  bool Covers(Revision revision) const {
    return from_ <= revision && revision < until_;
  }
  // Returns true if revision until() is too large for a window.
  bool is_blocked() const { return is_blocked_; }
  size_t changes() const { return entries_.size(); }
  // Returns the approximate memory use.
  int64_t bytes() const { return bytes_; }

  // Appends about `rows_max` changes from `store`, in whole revisions and up to
  // revision `last`. Requires until() <= `last`. The window is unusable after
  // an error.
  absl::Status Extend(Store& store, Revision last, int64_t rows_max);
  // Call this after the last `Extend` and before `AddEvents`.
  void BuildIndex();

  // Adds the events of `range` to `response`, from revision `first` until the
  // window ends or the response is full. Requires Covers(`first`).
  Progress AddEvents(const KeyRange& range, Revision first,
                     const EventOptions& options,
                     etcdserverpb::WatchResponse* response) const;

 private:
  struct Entry {
    Revision revision = 0;
    Change change;
  };

  // Visits the entries of `range` from revision `first` on, oldest first, until
  // `visit` returns false.
  void Find(const KeyRange& range, Revision first,
            absl::FunctionRef<bool(const Entry&)> visit) const;

  Revision from_;
  Revision until_;
  int64_t revision_bytes_max_;
  bool is_blocked_ = false;
  int64_t bytes_ = 0;
  std::vector<Entry> entries_;  // Oldest first.
  std::vector<size_t> by_key_;  // Positions in `entries_`, ordered by key.
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_HISTORY_WINDOW_H_
