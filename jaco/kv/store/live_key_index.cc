#include "jaco/kv/store/live_key_index.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

// Limits the work per leaf when keys are very long.
constexpr size_t kLeafBytesMax = size_t{64} << 10;
// A leaf with this many events is never split, whatever its size in bytes.
constexpr size_t kLeafEventsMin = 4;
// Rewriting this many leaves takes a few milliseconds.
constexpr int kLeavesSweptByCompact = 256;

void AppendVarint(uint64_t value, std::string* out) {
  for (; value >= 0x80; value >>= 7) {
    out->push_back(static_cast<char>(value | 0x80));
  }
  out->push_back(static_cast<char>(value));
}

// Checks no bounds, because the bytes never leave this file.
uint64_t ReadVarint(const char*& next) {
  uint64_t value = 0;
  for (int shift = 0;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*next++);
    value |= static_cast<uint64_t>(byte & 0x7f) << shift;
    if (byte < 0x80) return value;
  }
}

// A key without the prefix that it shares with the lower bound of its leaf.
struct RelativeKey {
  // Requires `key` >= `bound`.
  static RelativeKey Of(absl::string_view key, absl::string_view bound) {
    const auto ends =
        std::mismatch(key.begin(), key.end(), bound.begin(), bound.end());
    const auto shared = static_cast<size_t>(ends.first - key.begin());
    return {shared, key.substr(shared)};
  }
  void Expand(absl::string_view bound, std::string* key) const {
    key->assign(bound.data(), shared).append(suffix.data(), suffix.size());
  }

  friend bool operator==(const RelativeKey&, const RelativeKey&) = default;
  // The key that departs from the bound later is the smaller one.
  friend bool operator<(const RelativeKey& a, const RelativeKey& b) {
    return a.shared != b.shared ? a.shared > b.shared : a.suffix < b.suffix;
  }

  size_t shared = 0;
  absl::string_view suffix;
};

// The part of a range that can be in the leaf with the lower bound `bound`.
class RelativeRange {
 public:
  // The range must end after `bound`.
  RelativeRange(const KeyRange& range, const std::string& bound)
      : begin_(RelativeKey::Of(std::max(range.begin, bound), bound)) {
    if (range.end.has_value()) end_ = RelativeKey::Of(*range.end, bound);
  }
  bool Contains(const RelativeKey& key) const {
    return !(key < begin_) && (!end_.has_value() || key < *end_);
  }

 private:
  RelativeKey begin_;
  std::optional<RelativeKey> end_;
};

// Returns the begin and end of the leaves that can hold keys of `range`.
template <typename Leaves>
auto LeavesOf(Leaves& leaves, const KeyRange& range) {
  auto begin = leaves.lower_bound(range.begin);
  if (begin != leaves.begin()) --begin;
  if (!range.end.has_value()) return std::pair(begin, leaves.end());
  if (*range.end <= range.begin) return std::pair(begin, begin);
  return std::pair(begin, leaves.lower_bound(*range.end));
}

}  // namespace

struct LiveKeyIndex::Event {
  void Encode(std::string* out) const {
    AppendVarint(static_cast<uint64_t>(revision) << 1 | (created ? 1 : 0), out);
    AppendVarint(key.shared, out);
    AppendVarint(key.suffix.size(), out);
    out->append(key.suffix.data(), key.suffix.size());
  }
  static Event Decode(const char*& next) {
    const uint64_t tag = ReadVarint(next);
    const size_t shared = ReadVarint(next);
    const size_t size = ReadVarint(next);
    const absl::string_view suffix(next, size);
    next += size;
    return {{shared, suffix}, static_cast<Revision>(tag >> 1), (tag & 1) != 0};
  }
  // Returns what this event adds to the number of keys at revision `at`.
  int DeltaAt(Revision at) const {
    if (revision > at) return 0;
    return created ? 1 : -1;
  }

  RelativeKey key;
  Revision revision = 0;
  bool created = false;
};

// ---- Leaves.

void LiveKeyIndex::Leaf::Append(const Event& event) {
  event.Encode(&encoded);
  ++events;
  counted += event.DeltaAt(counted_at);
  live += event.created ? 1 : -1;
  oldest = std::min(oldest, event.revision);
  newest = std::max(newest, event.revision);
  if (!event.created) {
    oldest_deletion = std::min(oldest_deletion, event.revision);
  }
}

int64_t LiveKeyIndex::Leaf::CountAt(Revision at) const {
  if (at >= newest) return live;
  if (at < oldest) return 0;
  if (std::exchange(counted_at, at) == at) return counted;
  counted = 0;
  const char* next = encoded.data();
  for (size_t i = 0; i < events; ++i) {
    counted += Event::Decode(next).DeltaAt(at);
  }
  return counted;
}

std::vector<LiveKeyIndex::Event> LiveKeyIndex::Leaf::SortedEvents() const {
  std::vector<Event> all(events);
  const char* next = encoded.data();
  for (Event& event : all) event = Event::Decode(next);
  JACO_CHECK(next == encoded.data() + encoded.size());
  const auto by_key = [](const Event& a, const Event& b) {
    return a.key < b.key;
  };
  const auto tail = all.begin() + static_cast<ptrdiff_t>(sorted);
  if (!std::is_sorted(tail, all.end(), by_key)) {
    std::stable_sort(tail, all.end(), by_key);
  }
  std::inplace_merge(all.begin(), tail, all.end(), by_key);
  return all;
}

void LiveKeyIndex::AppendAll(absl::string_view bound,
                             absl::Span<const Event> events,
                             Leaves::iterator leaf) {
  auto& [new_bound, target] = *leaf;
  if (target.sorted == target.events) target.sorted += events.size();
  const bool has_same_bound = bound == new_bound;
  std::string key;
  for (Event event : events) {
    if (!has_same_bound) {
      event.key.Expand(bound, &key);
      event.key = RelativeKey::Of(key, new_bound);
    }
    target.Append(event);
  }
  target.encoded.shrink_to_fit();
}

// ---- Writes.

LiveKeyIndex::LiveKeyIndex(size_t leaf_events_max)
    : leaf_events_max_(leaf_events_max) {
  JACO_CHECK(leaf_events_max >= kLeafEventsMin);
  leaves_.emplace("", Leaf());
}

void LiveKeyIndex::Record(absl::string_view key, Revision revision,
                          bool created) {
  JACO_CHECK(revision >= 0);
  const auto place = std::prev(leaves_.upper_bound(key));
  auto& [bound, leaf] = *place;
  leaf.Append({RelativeKey::Of(key, bound), revision, created});
  if (IsTooLarge(leaf.events, leaf.encoded.size())) {
    Rewrite(place);
    // Sweep faster than splits add leaves, so that a pass always finishes.
    Sweep(4);
  }
}

bool LiveKeyIndex::IsTooLarge(size_t events, size_t bytes) const {
  return events > leaf_events_max_ ||
         (events > kLeafEventsMin && bytes > kLeafBytesMax);
}

void LiveKeyIndex::Rewrite(Leaves::iterator leaf) {
  const std::string& bound = leaf->first;
  const Leaf old = std::exchange(leaf->second, Leaf());
  std::vector<Event> kept;
  kept.reserve(old.events);
  for (const Event& event : old.SortedEvents()) {
    if (!event.created && event.revision <= compacted_ && !kept.empty() &&
        kept.back().key == event.key) {
      kept.pop_back();
    } else {
      kept.push_back(event);
    }
  }
  size_t split = kept.size();
  if (IsTooLarge(old.events, old.encoded.size()) && split > old.events / 2) {
    split /= 2;
    while (split < kept.size() && !kept[split].created) ++split;
  }
  const auto events = absl::MakeConstSpan(kept);
  AppendAll(bound, events.first(split), leaf);
  if (split == kept.size()) return;
  std::string middle;
  kept[split].key.Expand(bound, &middle);
  AppendAll(bound, events.subspan(split),
            leaves_.emplace_hint(std::next(leaf), std::move(middle), Leaf()));
}

void LiveKeyIndex::MergeIntoPreviousIfSmall(Leaves::iterator leaf) {
  if (leaf == leaves_.begin()) return;
  const auto previous = std::prev(leaf);
  const auto& [bound, source] = *leaf;
  const size_t events = previous->second.events + source.events;
  // The keys may share no prefix with the previous bound.
  const size_t bytes = previous->second.encoded.size() + source.encoded.size() +
                       source.events * bound.size();
  if (source.events > 0 && IsTooLarge(2 * events, 2 * bytes)) return;
  AppendAll(bound, source.SortedEvents(), previous);
  leaves_.erase(leaf);
}

void LiveKeyIndex::Compact(Revision revision) {
  JACO_CHECK(revision >= compacted_);
  compacted_ = revision;
  Sweep(kLeavesSweptByCompact);
}

void LiveKeyIndex::Sweep(int leaves_max) {
  if (!sweep_from_.has_value()) {
    if (std::exchange(swept_for_, compacted_) == compacted_) return;
    sweep_from_ = "";
  }
  auto next = leaves_.lower_bound(*sweep_from_);
  while (next != leaves_.end() && leaves_max > 0) {
    const auto leaf = next++;
    if (leaf->second.oldest_deletion > compacted_) continue;
    if (leaf->second.live == 0 && leaf->second.newest <= compacted_) {
      leaf->second = Leaf();
    } else {
      Rewrite(leaf);
      --leaves_max;
    }
    MergeIntoPreviousIfSmall(leaf);
  }
  sweep_from_.reset();
  if (next != leaves_.end()) sweep_from_ = next->first;
}

// ---- Reads.

int64_t LiveKeyIndex::Count(const KeyRange& range, Revision at) const {
  JACO_CHECK(at >= compacted_);
  const auto [begin, end] = LeavesOf(leaves_, range);
  if (begin == end) return 0;
  const auto last = std::prev(end);
  int64_t count = 0;
  for (auto place = begin; place != end; ++place) {
    const auto& [bound, leaf] = *place;
    if (place != begin && place != last) {
      count += leaf.CountAt(at);
      continue;
    }
    const RelativeRange part(range, bound);
    const char* next = leaf.encoded.data();
    for (size_t i = 0; i < leaf.events; ++i) {
      const Event event = Event::Decode(next);
      if (part.Contains(event.key)) count += event.DeltaAt(at);
    }
  }
  return count;
}

void LiveKeyIndex::ForEach(const KeyRange& range, Revision at,
                           absl::FunctionRef<bool(absl::string_view)> visit) {
  JACO_CHECK(at >= compacted_);
  std::string key;
  // Rewrite can add a leaf, so the end of the range is found by comparison.
  for (auto place = LeavesOf(leaves_, range).first; place != leaves_.end();
       ++place) {
    const auto& [bound, leaf] = *place;
    if (range.end.has_value() && bound >= *range.end) return;
    if (leaf.CountAt(at) == 0) continue;
    // Keep the result of sorting, unless that is quick to repeat.
    if (leaf.events - leaf.sorted > leaf_events_max_ / 16) Rewrite(place);
    const RelativeRange part(range, bound);
    const std::vector<Event> events = leaf.SortedEvents();
    for (auto event = events.begin(); event != events.end(); ++event) {
      if (event->DeltaAt(at) <= 0 || !part.Contains(event->key)) continue;
      const auto next = std::next(event);
      const bool has_ended = next != events.end() && next->revision <= at &&
                             next->key == event->key;
      if (has_ended) continue;
      event->key.Expand(bound, &key);
      if (!visit(key)) return;
    }
  }
}

size_t LiveKeyIndex::MemoryBytes() const {
  size_t bytes = 0;
  for (const auto& [bound, leaf] : leaves_) {
    bytes +=
        sizeof(Leaves::value_type) + bound.size() + leaf.encoded.capacity();
  }
  return bytes;
}

}  // namespace jaco::kv
