// Serves watchers from a revision that is too large for a HistoryWindow. One
// pass over the revision keeps only the events that the waiting watchers get.

#ifndef JACO_KV_WATCH_LARGE_REVISION_H_
#define JACO_KV_WATCH_LARGE_REVISION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/watch/watch_events.h"
#include "jaco/kv/watch/watch_index.h"

namespace jaco::kv {

class LargeRevision {
 public:
  // What all watchers with the same range and options get.
  struct Selection {
    enum class State : uint8_t {
      kKept,
      kPostponed,  // Its events did not fit beside those of the others.
      kTooLarge,   // Its events alone exceed the limit.
    };
    KeyRange range;
    EventOptions options;
    State state = State::kKept;
    etcdserverpb::WatchResponse response = {};  // Only the events are set.
    int64_t bytes = 0;
  };

  // The events of all selections together may take `bytes_max`.
  LargeRevision(Revision revision, int64_t bytes_max)
      : next_{revision, 0}, bytes_max_(bytes_max) {}

  Revision revision() const { return next_.revision; }
  int64_t bytes() const { return bytes_; }
  bool is_read() const { return is_read_; }

  // Adds a watcher. Call this before `Read`.
  void Select(const KeyRange& range, const EventOptions& options);
  // Reads about `rows_max` more changes. The object is unusable after an error.
  absl::Status Read(Store& store, int64_t rows_max);
  // Returns null if such a watcher needs another pass. At least one of the
  // selected watchers does not. Requires is_read().
  const Selection* Find(const KeyRange& range,
                        const EventOptions& options) const;

 private:
  using Key =
      std::tuple<std::string, std::optional<std::string>, bool, bool, bool>;
  static Key KeyOf(const KeyRange& range, const EventOptions& options) {
    return {range.begin, range.end, options.prev_kv, options.puts,
            options.deletes};
  }
  absl::Status Add(Store& store, Change change);
  void DropLargest();

  Place next_;
  const int64_t bytes_max_;
  int64_t bytes_ = 0;
  bool is_read_ = false;
  // The ID of a selection is its position in `selections_`.
  std::vector<Selection> selections_;
  std::map<Key, WatcherId> ids_;
  WatchIndex index_;  // Has the kept selections.
  size_t kept_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_LARGE_REVISION_H_
