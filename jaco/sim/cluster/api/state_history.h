// The rows of the replicated state at every committed index. The models read
// only rows, never the in-memory indexes from which servers respond.

#ifndef JACO_SIM_CLUSTER_API_STATE_HISTORY_H_
#define JACO_SIM_CLUSTER_API_STATE_HISTORY_H_

#include <algorithm>
#include <any>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/fsm/cluster_state.h"

namespace jaco::sim::api {

// The value of a row from one index on.
class RowVersion {
 public:
  // `row` is null for a deletion.
  RowVersion(uint64_t index, fsm::SharedRow row, const RowVersion* previous)
      : index_(index), row_(std::move(row)), previous_(previous) {}

  uint64_t index() const { return index_; }
  // Returns null for the first version.
  const RowVersion* previous() const { return previous_; }

  // Returns null if the row was deleted or belongs to another table.
  template <typename Row>
  const Row* As() const {
    if (const Row* const parsed = std::any_cast<Row>(&parsed_)) return parsed;
    if (row_ == nullptr ||
        !absl::StartsWith(row_->first, fsm::RowTraits<Row>::kPrefix)) {
      return nullptr;
    }
    Row& parsed = parsed_.emplace<Row>();
    const bool valid = parsed.ParseFromString(row_->second);
    JACO_CHECK(valid);
    return &parsed;
  }

  // Like As, for the value that this version replaced.
  template <typename Row>
  const Row* Before() const {
    return previous_ == nullptr ? nullptr : previous_->As<Row>();
  }

 private:
  uint64_t index_;
  fsm::SharedRow row_;
  const RowVersion* previous_;
  mutable std::any parsed_;
};

class StateHistory {
 public:
  // Appends the changes of a log entry. `index` must not decrease.
  void Record(uint64_t index, absl::Span<const fsm::RowChange> changes);
  // Returns the versions that the entry at `index` created, in order.
  absl::Span<const RowVersion* const> ChangesAt(uint64_t index) const;

 private:
  friend class StateAt;

  std::deque<RowVersion> versions_;
  std::map<std::string, const RowVersion*> newest_;
  std::vector<std::vector<const RowVersion*>> by_index_;
};

// The state at one index. Rows stay valid as long as the history.
class StateAt {
 public:
  StateAt(const StateHistory& history, uint64_t index)
      : history_(history), index_(index) {}

  uint64_t index() const { return index_; }
  const StateHistory& history() const { return history_; }
  // Returns the lowest index at which all reads so far have the same results.
  uint64_t unchanged_since() const { return unchanged_since_; }

  // Returns null if there is no such row.
  template <typename Row>
  const Row* Find(absl::string_view id) const {
    return FindKey<Row>(absl::StrCat(fsm::RowTraits<Row>::kPrefix, id));
  }
  template <typename Row>
  const Row* FindKey(const std::string& key) const {
    const auto it = history_.newest_.find(key);
    return it == history_.newest_.end() ? nullptr : Resolve<Row>(it->second);
  }

  // Returns the rows whose IDs start with `id_prefix`, in the order of IDs.
  template <typename Row>
  std::vector<const Row*> All(absl::string_view id_prefix = "") const {
    const std::string prefix =
        absl::StrCat(fsm::RowTraits<Row>::kPrefix, id_prefix);
    std::any& cached = scans_[prefix];
    if (cached.has_value())
      return std::any_cast<std::vector<const Row*>>(cached);
    auto& rows = cached.emplace<std::vector<const Row*>>();
    for (auto it = history_.newest_.lower_bound(prefix);
         it != history_.newest_.end() && it->first.starts_with(prefix); ++it) {
      if (const Row* const row = Resolve<Row>(it->second)) rows.push_back(row);
    }
    return rows;
  }

  // Returns the rows in which `field` equals `value`.
  template <typename Row>
  std::vector<const Row*> Where(const std::string& (Row::*field)() const,
                                const std::string& value) const {
    std::vector<const Row*> rows = All<Row>();
    std::erase_if(rows,
                  [&](const Row* row) { return (row->*field)() != value; });
    return rows;
  }

 private:
  template <typename Row>
  const Row* Resolve(const RowVersion* version) const {
    while (version != nullptr && version->index() > index_) {
      version = version->previous();
    }
    if (version == nullptr) return nullptr;
    unchanged_since_ = std::max(unchanged_since_, version->index());
    return version->As<Row>();
  }

  const StateHistory& history_;
  const uint64_t index_;
  mutable uint64_t unchanged_since_ = 0;
  mutable std::map<std::string, std::any> scans_;
};

// Calls `visit` with the states from `high` down to `low` until it returns
// true. Skips states that differ only in rows that `visit` did not read.
bool AnyState(const StateHistory& history, uint64_t low, uint64_t high,
              absl::FunctionRef<bool(const StateAt&)> visit);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_STATE_HISTORY_H_
