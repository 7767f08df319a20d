// An in-memory index of the keys that exist at each revision. It counts and
// lists the keys of a range without reading their rows. See decision 0035.

#ifndef JACO_KV_STORE_LIVE_KEY_INDEX_H_
#define JACO_KV_STORE_LIVE_KEY_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Records only creations and deletions, called events, so overwriting a key
// costs nothing here. Not thread-safe.
class LiveKeyIndex {
 public:
  // A leaf is split when it exceeds `leaf_events_max` events.
  explicit LiveKeyIndex(size_t leaf_events_max = 256);

  // Records that `revision` created `key`, or deleted it if `created` is false.
  // The events of one key must alternate, and their revisions must not
  // decrease.
  void Record(absl::string_view key, Revision revision, bool created);

  // Declares that revisions before `revision` will not be read again. This and
  // later calls to Record free the memory of deleted keys, a little at a time.
  void Compact(Revision revision);

  // Returns the number of keys in `range` that exist at revision `at`.
  int64_t Count(const KeyRange& range, Revision at) const;
  // Visits those keys in order until `visit` returns false. `visit` must not
  // modify the index.
  void ForEach(const KeyRange& range, Revision at,
               absl::FunctionRef<bool(absl::string_view key)> visit);

  // Returns an estimate of the memory in use. Visits every leaf.
  size_t MemoryBytes() const;

 private:
  static constexpr Revision kNever = std::numeric_limits<Revision>::max();

  struct Event;
  // The events of neighboring keys, and a summary that answers most counts.
  struct Leaf {
    void Append(const Event& event);
    int64_t CountAt(Revision at) const;
    // Returns the events by key, and then in the order of their recording.
    // They point into `encoded`.
    std::vector<Event> SortedEvents() const;

    std::string encoded;
    size_t events = 0;
    size_t sorted = 0;  // This many events at the front are in key order.
    int64_t live = 0;   // Creations minus deletions.
    Revision oldest = kNever;
    Revision newest = 0;
    Revision oldest_deletion = kNever;
    // The last count that needed decoding. Every page of a list repeats it.
    mutable Revision counted_at = kNever;
    mutable int64_t counted = 0;
  };
  // The leaves by their lower bound. The first bound is "". A leaf's keys range
  // up to and including the next bound, so that a key that is often recreated
  // can span several leaves. A deletion is always in the same leaf as the
  // creation that it ends.
  using Leaves = std::multimap<std::string, Leaf, std::less<>>;

  // Adds the sorted `events`, whose keys are relative to `bound`, to the end of
  // `leaf`.
  static void AppendAll(absl::string_view bound, absl::Span<const Event> events,
                        Leaves::iterator leaf);
  bool IsTooLarge(size_t events, size_t bytes) const;
  // Sorts the events of `leaf`, drops the compacted ones, and splits the leaf
  // if it is too large.
  void Rewrite(Leaves::iterator leaf);
  void MergeIntoPreviousIfSmall(Leaves::iterator leaf);
  // Frees the compacted events of about `leaves_max` more leaves.
  void Sweep(int leaves_max);

  size_t leaf_events_max_;
  Leaves leaves_;
  Revision compacted_ = 0;
  // The bound at which Sweep resumes, or nullopt if it has finished the pass
  // that it began for revision `swept_for_`.
  std::optional<std::string> sweep_from_;
  Revision swept_for_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_LIVE_KEY_INDEX_H_
