#include "jaco/kv/mvcc/write_txn.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

absl::StatusOr<std::optional<Row>> WriteTxn::Get(absl::string_view key) {
  if (changes_.empty()) return rows_.Get(key);
  FindPlaces();
  const auto place = places_.find(key);
  if (place != places_.end()) return changes_[place->second].now;
  return rows_.Get(key);
}

// Brings `places_` up to date. Only the latest change can be missing from it.
void WriteTxn::FindPlaces() {
  if (places_.size() == changes_.size()) return;
  places_.try_emplace(changes_.back().key, changes_.size() - 1);
}

absl::Status WriteTxn::Scan(const KeyRange& range, Store::Visit visit) {
  FindPlaces();
  auto changed = places_.lower_bound(range.begin);
  bool wanted = true;
  const auto visit_changed = [&] {
    const std::optional<Row>& now = changes_[changed->second].now;
    if (now.has_value()) wanted = visit(changed->first, *now);
    ++changed;
  };
  const auto visit_row = [&](absl::string_view key, const Row& row) {
    while (wanted && changed != places_.end() && changed->first < key) {
      visit_changed();
    }
    if (!wanted) return false;
    if (changed != places_.end() && changed->first == key) {
      visit_changed();
    } else {
      wanted = visit(key, row);
    }
    return wanted;
  };
  const absl::Status scanned = rows_.Scan(range, rows_.revision(), visit_row);
  if (!scanned.ok()) return scanned;
  while (wanted && changed != places_.end() &&
         Contains(range, changed->first)) {
    visit_changed();
  }
  return absl::OkStatus();
}

std::optional<int64_t> WriteTxn::Count(const KeyRange& range) const {
  std::optional<int64_t> count = rows_.Count(range, rows_.revision());
  if (!count.has_value()) return std::nullopt;
  for (const Change& change : changes_) {
    if (!Contains(range, change.key)) continue;
    if (change.now.has_value()) ++*count;
    if (change.before.has_value()) --*count;
  }
  return count;
}

void WriteTxn::Add(Change change) {
  FindPlaces();
  JACO_CHECK_MSG(!places_.contains(change.key), "key ", change.key);
  changes_.push_back(std::move(change));
}

std::vector<Change> WriteTxn::TakeChanges() {
  places_.clear();
  return std::exchange(changes_, {});
}

}  // namespace jaco::kv
