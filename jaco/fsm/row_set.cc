#include "jaco/fsm/row_set.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/hash.h"
#include "jaco/fsm/state_machine.h"

namespace jaco::fsm {
namespace {

unsigned __int128 HashOf(const KeyValue& row, Hash128 of_key) {
  const Hash128 hash = Murmur3(row.second, of_key);
  return (static_cast<unsigned __int128>(hash.high) << 64) | hash.low;
}

// A write scans and shifts one chunk, and may have to copy it.
constexpr size_t kChunkRows = 32;
// The list of changes keeps its memory up to this capacity.
constexpr size_t kSpareChangesMax = 128;

uint16_t TagOf(Hash128 of_key) { return static_cast<uint16_t>(of_key.low); }

// The result is the size of `chunk` when it has no such row.
size_t FindIn(const std::vector<SharedRow>& chunk,
              const std::vector<uint16_t>& tags, absl::string_view key,
              uint16_t tag) {
  auto it = std::find(tags.begin(), tags.end(), tag);
  while (it != tags.end() && chunk[it - tags.begin()]->first != key) {
    it = std::find(it + 1, tags.end(), tag);
  }
  return it - tags.begin();
}

auto PlaceIn(std::vector<SharedRow>& chunk, absl::string_view key) {
  return std::partition_point(
      chunk.begin(), chunk.end(),
      [key](const SharedRow& row) { return row->first < key; });
}

// Returns a copy of a range, with enough capacity to grow until it is split.
template <typename Iterator>
auto WithChunkCapacity(Iterator first, Iterator last) {
  std::vector<std::iter_value_t<Iterator>> copy;
  copy.reserve(kChunkRows + 1);
  copy.assign(first, last);
  return copy;
}

}  // namespace

std::vector<SharedRow> RowSet::View::Rows() const {
  std::vector<SharedRow> rows;
  rows.reserve(chunks_.size() * kChunkRows);
  for (const auto& chunk : chunks_) {
    rows.insert(rows.end(), chunk->begin(), chunk->end());
  }
  return rows;
}

RowSet::View RowSet::TakeView() const {
  ++views_;
  View view;
  view.chunks_.reserve(chunks_.size());
  for (const auto& [key, holder] : chunks_) {
    view.chunks_.push_back(holder.chunk);
  }
  return view;
}

RowSet::Chunks::iterator RowSet::OpenChunk(absl::string_view key) {
  if (chunks_.empty()) chunks_[""] = {std::make_shared<Chunk>(), views_};
  auto it = std::prev(chunks_.end());
  if (key < it->first) it = std::prev(chunks_.upper_bound(key));
  Holder& holder = it->second;
  if (holder.views != views_) {
    holder.chunk = std::make_shared<Chunk>(
        WithChunkCapacity(holder.chunk->begin(), holder.chunk->end()));
    holder.views = views_;
  }
  return it;
}

void RowSet::SplitIfFull(Holder& holder, size_t keep) {
  Chunk& chunk = *holder.chunk;
  if (chunk.size() <= kChunkRows) return;
  const auto kept = static_cast<std::ptrdiff_t>(keep);
  Holder rest{std::make_shared<Chunk>(WithChunkCapacity(
                  std::make_move_iterator(chunk.begin() + kept),
                  std::make_move_iterator(chunk.end()))),
              views_,
              WithChunkCapacity(holder.tags.begin() + kept, holder.tags.end())};
  chunk.resize(keep);
  holder.tags.resize(keep);
  std::string first = rest.chunk->front()->first;
  chunks_.emplace(std::move(first), std::move(rest));
}

const std::string& RowSet::Put(std::string key, std::string value) {
  auto row = std::make_shared<const KeyValue>(std::move(key), std::move(value));
  const Hash128 of_key = Murmur3(row->first);
  sum_ += HashOf(*row, of_key);
  const std::string& stored = row->second;
  SharedRow before;
  Holder& holder = OpenChunk(row->first)->second;
  Chunk& chunk = *holder.chunk;
  const size_t at = FindIn(chunk, holder.tags, row->first, TagOf(of_key));
  if (at < chunk.size()) {
    before = std::exchange(chunk[at], row);
    sum_ -= HashOf(*before, of_key);
  } else {
    const auto place = PlaceIn(chunk, row->first);
    holder.tags.insert(holder.tags.begin() + (place - chunk.begin()),
                       TagOf(of_key));
    chunk.insert(place, row);
    SplitIfFull(holder, kChunkRows / 2);
  }
  changes_.push_back({.before = std::move(before), .after = std::move(row)});
  return stored;
}

void RowSet::Remove(absl::string_view key) {
  const auto holder = OpenChunk(key);
  Chunk& chunk = *holder->second.chunk;
  std::vector<uint16_t>& tags = holder->second.tags;
  const Hash128 of_key = Murmur3(key);
  const size_t at = FindIn(chunk, tags, key, TagOf(of_key));
  JACO_CHECK_MSG(at < chunk.size(), "row ", key);
  sum_ -= HashOf(*chunk[at], of_key);
  changes_.push_back({.before = std::move(chunk[at])});
  chunk.erase(chunk.begin() + static_cast<std::ptrdiff_t>(at));
  tags.erase(tags.begin() + static_cast<std::ptrdiff_t>(at));
  if (chunk.empty() && holder != chunks_.begin()) chunks_.erase(holder);
}

bool RowSet::ComesNext(absl::string_view key) const {
  if (chunks_.empty()) return true;
  const Chunk& last = *chunks_.rbegin()->second.chunk;
  return last.empty() || last.back()->first < key;
}

void RowSet::LoadNext(SharedRow row) {
  JACO_CHECK(ComesNext(row->first));
  const Hash128 of_key = Murmur3(row->first);
  sum_ += HashOf(*row, of_key);
  Holder& holder = OpenChunk(row->first)->second;
  holder.chunk->push_back(std::move(row));
  holder.tags.push_back(TagOf(of_key));
  SplitIfFull(holder, kChunkRows * 3 / 4);
}

Digest RowSet::digest() const {
  return {.high = static_cast<uint64_t>(sum_ >> 64),
          .low = static_cast<uint64_t>(sum_)};
}

std::vector<RowEdit> RowSet::TakeEdits() {
  std::vector<RowEdit> edits;
  edits.reserve(changes_.size());
  for (const RowChange& change : changes_) {
    std::optional<std::string> value;
    if (change.after != nullptr) value = change.after->second;
    edits.emplace_back(change.key(), std::move(value));
  }
  DiscardEdits();
  return edits;
}

void RowSet::DiscardEdits() {
  changes_.clear();
  if (changes_.capacity() > kSpareChangesMax) changes_.shrink_to_fit();
}

void RowSet::ReplaceBy(RowSet next) {
  JACO_CHECK(next.changes_.empty());
  std::vector<RowChange> changes = std::move(changes_);
  const std::vector<SharedRow> old_rows = Capture();
  const std::vector<SharedRow> new_rows = next.Capture();
  changes.reserve(changes.size() + new_rows.size());
  auto old_row = old_rows.begin();
  auto new_row = new_rows.begin();
  const auto before = [](const SharedRow& a, const SharedRow& b) {
    return a->first < b->first;
  };
  while (old_row != old_rows.end() || new_row != new_rows.end()) {
    if (new_row == new_rows.end() ||
        (old_row != old_rows.end() && before(*old_row, *new_row))) {
      changes.push_back({.before = *old_row});
      ++old_row;
      continue;
    }
    const bool replaces =
        old_row != old_rows.end() && !before(*new_row, *old_row);
    if (!replaces || (*old_row)->second != (*new_row)->second) {
      changes.push_back(
          {.before = replaces ? *old_row : nullptr, .after = *new_row});
    }
    if (replaces) ++old_row;
    ++new_row;
  }
  *this = std::move(next);
  changes_ = std::move(changes);
}

}  // namespace jaco::fsm
