#include "jaco/raft/log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "jaco/base/check.h"

namespace jaco::raft {

Log::Log(EntryId start, std::vector<EntryPtr> entries)
    : start_(start), last_(start), last_term_from_(start.index) {
  for (EntryPtr& entry : entries) Append(std::move(entry));
}

const EntryPtr& Log::At(LogIndex index) const {
  JACO_CHECK(index > start_.index && index <= last_.index);
  return entries_[index - start_.index - 1];
}

void Log::Append(EntryPtr entry) {
  const EntryId end = last();
  JACO_CHECK(entry->id.index == end.index.Next());
  JACO_CHECK(entry->id.term >= end.term);
  last_ = entry->id;
  if (last_.term != end.term) last_term_from_ = last_.index;
  entries_.push_back(std::move(entry));
}

void Log::TruncateFrom(LogIndex index) {
  JACO_CHECK(index > start_.index && index <= last().index);
  entries_.resize(index - start_.index - 1);
  last_ = entries_.empty() ? start_ : entries_.back()->id;
  last_term_from_ = std::min(last_term_from_, last_.index);
}

void Log::CompactTo(LogIndex index, std::vector<EntryPtr>* dropped) {
  const std::optional<Term> term = TermAt(index);
  JACO_CHECK(term.has_value());
  const auto end =
      entries_.begin() + static_cast<std::ptrdiff_t>(index - start_.index);
  if (dropped != nullptr) {
    dropped->assign(std::make_move_iterator(entries_.begin()),
                    std::make_move_iterator(end));
  }
  entries_.erase(entries_.begin(), end);
  start_ = {*term, index};
}

void Log::Reset(EntryId start) {
  start_ = last_ = start;
  last_term_from_ = start.index;
  entries_.clear();
}

void Log::CopyTo(std::vector<EntryPtr>* out, LogIndex from, size_t entries_max,
                 size_t bytes_max) const {
  JACO_CHECK(from > start_.index);
  const LogIndex end = last().index;
  if (out->empty() && from <= end) {
    out->reserve(std::min<size_t>(end.Next() - from, entries_max));
  }
  size_t bytes = 0;
  for (LogIndex i = from; i <= end && entries_max > 0; ++i, --entries_max) {
    const EntryPtr& entry = At(i);
    bytes += entry->data.size();
    if (bytes > bytes_max && i != from) return;
    out->push_back(entry);
  }
}

EntryId Log::LastNotBeyond(const EntryId& limit) const {
  if (limit.index <= start_.index) return start_;
  // Terms never fall along a log, so the answer is found by halving.
  const size_t count =
      std::min<size_t>(limit.index - start_.index, entries_.size());
  const auto end = entries_.begin() + static_cast<std::ptrdiff_t>(count);
  const auto beyond = std::upper_bound(
      entries_.begin(), end, limit.term,
      [](Term term, const EntryPtr& entry) { return term < entry->id.term; });
  return beyond == entries_.begin() ? start_ : (*std::prev(beyond))->id;
}

}  // namespace jaco::raft
