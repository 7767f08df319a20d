#include "jaco/kv/watch/history_window.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <numeric>
#include <string>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/range.h"

namespace jaco::kv {
namespace {

// If at least one change in this many matches, testing every change is faster
// than sorting the matches.
constexpr ptrdiff_t kDenseMatches = 16;

size_t HeapBytesOf(const Change& change) {
  return change.key.size() +
         (change.now.has_value() ? change.now->value.size() : 0) +
         (change.before.has_value() ? change.before->value.size() : 0);
}

}  // namespace

absl::Status HistoryWindow::Extend(Store& store, Revision last,
                                   int64_t rows_max) {
  JACO_CHECK(until_ <= last && rows_max > 0);
  const ptrdiff_t old_size = std::ssize(entries_);
  const int64_t old_bytes = bytes_;
  Revision next = last + 1;
  // The state of the window before the revision that is being read.
  size_t complete_size = entries_.size();
  int64_t complete_bytes = bytes_;
  const auto append = [&](Revision revision, const Change& change) {
    if (revision > last) return false;
    if (entries_.empty() || revision != entries_.back().revision) {
      complete_size = entries_.size();
      complete_bytes = bytes_;
    } else if (bytes_ - complete_bytes > revision_bytes_max_) {
      entries_.resize(complete_size);
      bytes_ = complete_bytes;
      is_blocked_ = true;
      next = revision;
      return false;
    }
    const bool is_enough = std::ssize(entries_) - old_size >= rows_max ||
                           bytes_ - old_bytes >= kSliceBytesMax;
    if (is_enough && revision != entries_.back().revision) {
      next = revision;
      return false;
    }
    entries_.push_back({revision, change});
    bytes_ += static_cast<int64_t>(sizeof(Entry) + HeapBytesOf(change));
    return true;
  };
  if (absl::Status s = store.Replay(until_, append); !s.ok()) return s;
  until_ = next;
  return absl::OkStatus();
}

void HistoryWindow::BuildIndex() {
  by_key_.resize(entries_.size());
  std::iota(by_key_.begin(), by_key_.end(), 0);
  std::sort(by_key_.begin(), by_key_.end(), [this](size_t a, size_t b) {
    return entries_[a].change.key < entries_[b].change.key;
  });
}

void HistoryWindow::Find(const KeyRange& range, Revision first,
                         absl::FunctionRef<bool(const Entry&)> visit) const {
  const auto seek = [this](const std::string& key) {
    return std::partition_point(by_key_.begin(), by_key_.end(), [&](size_t i) {
      return entries_[i].change.key < key;
    });
  };
  const auto begin = seek(range.begin);
  const auto end = range.end.has_value() ? seek(*range.end) : by_key_.end();
  if ((end - begin) * kDenseMatches >= std::ssize(entries_)) {
    auto entry = std::partition_point(
        entries_.begin(), entries_.end(),
        [&](const Entry& older) { return older.revision < first; });
    for (; entry != entries_.end(); ++entry) {
      if (Contains(range, entry->change.key) && !visit(*entry)) return;
    }
    return;
  }
  std::vector<size_t> matches(begin, end);
  std::sort(matches.begin(), matches.end());
  for (const size_t i : matches) {
    if (entries_[i].revision >= first && !visit(entries_[i])) return;
  }
}

HistoryWindow::Progress HistoryWindow::AddEvents(
    const KeyRange& range, Revision first, const EventOptions& options,
    etcdserverpb::WatchResponse* response) const {
  JACO_CHECK(Covers(first) && !IsEmpty(range));
  JACO_CHECK(by_key_.size() == entries_.size());
  Progress progress{.next = until_};
  Revision last_sent = 0;
  int64_t revisions = 0;
  Find(range, first, [&](const Entry& entry) {
    const bool is_new_revision = entry.revision != last_sent;
    if (is_new_revision && (revisions == kResponseRevisionsMax ||
                            progress.bytes >= kResponseBytesMax)) {
      progress.next = entry.revision;
      return false;
    }
    const int events = response->events_size();
    ++progress.changes;
    progress.bytes += AddEvent(entry.revision, entry.change, options, response);
    if (is_new_revision && response->events_size() > events) {
      last_sent = entry.revision;
      ++revisions;
    }
    return true;
  });
  return progress;
}

}  // namespace jaco::kv
