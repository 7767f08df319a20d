#include "jaco/kv/watch/large_revision.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/range.h"

namespace jaco::kv {

void LargeRevision::Select(const KeyRange& range, const EventOptions& options) {
  JACO_CHECK(next_.order == 0);
  const WatcherId id = selections_.size();
  if (!ids_.try_emplace(KeyOf(range, options), id).second) return;
  selections_.push_back({.range = range, .options = options});
  index_.Add(range, id);
  ++kept_;
}

absl::Status LargeRevision::Read(Store& store, int64_t rows_max) {
  int64_t rows = 0;
  int64_t bytes = 0;
  is_read_ = true;
  absl::Status status;
  const auto take = [&](Revision revision, const Change& change) {
    if (revision != next_.revision || kept_ == 0) return false;
    is_read_ = rows < rows_max && bytes < kSliceBytesMax;
    if (!is_read_) return false;
    ++rows;
    ++next_.order;
    const int64_t kept_bytes = bytes_;
    status = Add(store, change);
    bytes += std::max(BytesOf(change), bytes_ - kept_bytes);
    return status.ok();
  };
  const absl::Status replayed = store.ReplayReferences(next_, take);
  return replayed.ok() ? status : replayed;
}

// Reads a value only if a watcher gets it.
absl::Status LargeRevision::Add(Store& store, Change change) {
  absl::Status status;
  index_.Find(change.key, [&](WatcherId id) {
    Selection& selection = selections_[id];
    if (status.ok() && selection.options.puts && change.now.has_value())
      status = store.Load(change.key, *change.now);
    if (status.ok() && selection.options.prev_kv && change.before.has_value())
      status = store.Load(change.key, *change.before);
    if (!status.ok()) return;
    const int64_t added =
        AddEvent(revision(), change, selection.options, &selection.response);
    selection.bytes += added;
    bytes_ += added;
  });
  while (bytes_ > bytes_max_) DropLargest();
  return status;
}

void LargeRevision::DropLargest() {
  const auto largest =
      std::ranges::max_element(selections_, {}, &Selection::bytes);
  largest->state = largest->bytes > bytes_max_ ? Selection::State::kTooLarge
                                               : Selection::State::kPostponed;
  etcdserverpb::WatchResponse().Swap(&largest->response);
  bytes_ -= std::exchange(largest->bytes, 0);
  index_.Remove(largest->range,
                static_cast<WatcherId>(largest - selections_.begin()));
  --kept_;
}

const LargeRevision::Selection* LargeRevision::Find(
    const KeyRange& range, const EventOptions& options) const {
  JACO_CHECK(is_read_);
  const auto id = ids_.find(KeyOf(range, options));
  if (id == ids_.end()) return nullptr;
  const Selection& selection = selections_[id->second];
  return selection.state == Selection::State::kPostponed ? nullptr : &selection;
}

}  // namespace jaco::kv
