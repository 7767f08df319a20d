#include "jaco/kv/mvcc/write_txn.h"

#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

absl::StatusOr<std::optional<Row>> WriteTxn::Get(absl::string_view key) {
  if (has_deleted_ && deleted_.Contains(key)) return std::nullopt;
  if (changes_.empty()) return rows_.Get(key);
  FindPlaces();
  const auto place = places_.find(key);
  if (place == places_.end()) return rows_.Get(key);
  if (!unchanged_values_.contains(place->second))
    return changes_[place->second].now;
  absl::StatusOr<std::optional<Row>> stored = rows_.Get(key);
  if (!stored.ok() || !stored->has_value()) return stored;
  return WithStoredValue(place->second, **stored);
}

Row WriteTxn::WithStoredValue(size_t place, const Row& stored) const {
  Row row = changes_[place].now.value_or(stored);
  row.value = stored.value;
  return row;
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
      if (unchanged_values_.contains(changed->second)) {
        wanted = visit(key, WithStoredValue((changed++)->second, row));
      } else {
        visit_changed();
      }
    } else if (!has_deleted_ || !deleted_.Contains(key)) {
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
  if (has_deleted_) return std::nullopt;
  std::optional<int64_t> count = rows_.Count(range, rows_.revision());
  if (!count.has_value()) return std::nullopt;
  for (const Change& change : changes_) {
    if (!Contains(range, change.key)) continue;
    if (change.now.has_value()) ++*count;
    if (change.before.has_value()) --*count;
  }
  return count;
}

absl::Status WriteTxn::Charge(const Change& change) {
  bytes_left_ -= BytesOf(change);
  return is_too_large() ? absl::OutOfRangeError("the transaction is too large")
                        : absl::OkStatus();
}

absl::Status WriteTxn::Put(Change change) {
  JACO_CHECK(change.now.has_value());
  if (pending_ != nullptr) {
    const bool keeps_value =
        change.before.has_value() && change.before->value == change.now->value;
    if (keeps_value) {
      unchanged_values_.insert(changes_.size());
      change.now->value = Value();
    }
    pending_->AddPut(change.key, *change.now, keeps_value);
    if (change.before.has_value()) change.before->value = Value();
  } else if (absl::Status s = Charge(change); !s.ok()) {
    return s;
  }
  Add(std::move(change));
  return absl::OkStatus();
}

absl::StatusOr<int64_t> WriteTxn::Delete(const KeyRange& range,
                                         std::optional<VisitDeleted> visit) {
  if (IsEmpty(range)) return 0;
  if (pending_ != nullptr) return DeleteLater(range, visit);
  std::vector<Change> found;
  absl::Status status;
  const absl::Status scanned =
      Scan(range, [&](absl::string_view key, const Row& row) {
        found.push_back({.key = std::string(key), .before = row});
        status = Charge(found.back());
        if (status.ok() && visit.has_value()) status = (*visit)(key, row);
        return status.ok();
      });
  if (!scanned.ok()) return scanned;
  if (!status.ok()) return status;
  for (Change& change : found) Add(std::move(change));
  return std::ssize(found);
}

absl::StatusOr<int64_t> WriteTxn::DeleteLater(
    const KeyRange& range, std::optional<VisitDeleted> visit) {
  const Revision at = rows_.revision();
  int64_t count = 0;
  absl::Status status;
  const auto take = [&](absl::string_view key, const Row& row) {
    ++count;
    if (visit.has_value()) status = (*visit)(key, row);
    return status.ok();
  };
  for (KeyRange& part : deleted_.Add(range)) {
    absl::Status scanned;
    if (visit.has_value()) {
      scanned = rows_.Scan(part, at, take);
    } else if (const std::optional<int64_t> known = rows_.Count(part, at)) {
      count += *known;
    } else {
      scanned = rows_.ScanKeys(part, at, take);
    }
    if (!scanned.ok()) return scanned;
    if (!status.ok()) return status;
    pending_->AddDeletion(std::move(part));
  }
  has_deleted_ |= count > 0;
  return count;
}

void WriteTxn::Add(Change change) {
  FindPlaces();
  JACO_CHECK_MSG(!places_.contains(change.key), "key ", change.key);
  changes_.push_back(std::move(change));
}

std::vector<Change> WriteTxn::TakeChanges() {
  JACO_CHECK(pending_ == nullptr);
  places_.clear();
  return std::exchange(changes_, {});
}

}  // namespace jaco::kv
