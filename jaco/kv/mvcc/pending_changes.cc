#include "jaco/kv/mvcc/pending_changes.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/range.h"

namespace jaco::kv {
namespace {

// A revision that is written in parts creates no events, so nothing reads the
// values that it deletes.
bool NeedsValues(const Store& rows) { return rows.partial_changes() == 0; }

absl::StatusOr<std::optional<Row>> GetDeletedRow(Store& rows,
                                                 const std::string& key) {
  if (NeedsValues(rows)) return rows.Get(key);
  std::optional<Row> found;
  const absl::Status scanned =
      rows.ScanReferences({key, KeyAfter(key)}, rows.revision(),
                          [&](absl::string_view, const Row& row) {
                            found = row;
                            return false;
                          });
  if (!scanned.ok()) return scanned;
  return found;
}

}  // namespace

void PendingChanges::AddPut(std::string key, Row row, bool keeps_value) {
  remaining_.emplace_back(Put{std::move(key), std::move(row), keeps_value});
}

void PendingChanges::AddDeletion(KeyRange range) {
  if (!IsEmpty(range)) remaining_.emplace_back(std::move(range));
}

void PendingChanges::AddDeletionOfKeys(LeaseId lease) {
  remaining_.emplace_back(LeaseKeys{.id = lease, .next_key = ""});
}

absl::StatusOr<bool> PendingChanges::Collect(Store& rows,
                                             const LeaseTable& leases,
                                             int64_t rows_max,
                                             int64_t bytes_max) {
  rows_left_ = rows_max;
  slice_end_ = std::min(bytes_ + kSliceBytesMax, bytes_max);
  for (; !remaining_.empty(); remaining_.pop_front()) {
    absl::StatusOr<bool> all;
    if (auto* put = std::get_if<Put>(&remaining_.front())) {
      all = CollectPut(*put, rows);
    } else if (auto* range = std::get_if<KeyRange>(&remaining_.front())) {
      all = CollectRange(*range, rows);
    } else {
      auto& keys = std::get<LeaseKeys>(remaining_.front());
      const Lease* lease = leases.Find(keys.id);
      JACO_CHECK_MSG(lease != nullptr, "lease ", keys.id);
      all = CollectKeys(keys, *lease, rows);
    }
    if (!all.ok() || !*all) return all;
  }
  return true;
}

void PendingChanges::Add(Change change) {
  --rows_left_;
  bytes_ += BytesOf(change);
  collected_.push_back(std::move(change));
}

absl::StatusOr<bool> PendingChanges::CollectPut(Put& put, Store& rows) {
  absl::StatusOr<std::optional<Row>> stored = rows.Get(put.key);
  if (!stored.ok()) return stored.status();
  std::optional<Row> before = *std::move(stored);
  if (before.has_value() && before->mod_revision == put.row.mod_revision) {
    return true;  // It was written before the store was reopened.
  }
  if (IsSliceFull()) return false;
  if (put.keeps_value) {
    JACO_CHECK(before.has_value());
    put.row.value = before->value;
  }
  Add({.key = std::move(put.key),
       .now = std::move(put.row),
       .before = std::move(before)});
  return true;
}

absl::StatusOr<bool> PendingChanges::CollectRange(KeyRange& range,
                                                  Store& rows) {
  std::optional<std::string> next;
  const auto take = [&](absl::string_view key, const Row& row) {
    if (IsSliceFull()) {
      next = std::string(key);
    } else {
      Add({.key = std::string(key), .before = row});
    }
    return !next.has_value();
  };
  const absl::Status scanned =
      NeedsValues(rows) ? rows.Scan(range, rows.revision(), take)
                        : rows.ScanReferences(range, rows.revision(), take);
  if (!scanned.ok()) return scanned;
  if (!next.has_value()) return true;
  range.begin = *std::move(next);
  return false;
}

absl::StatusOr<bool> PendingChanges::CollectKeys(LeaseKeys& keys,
                                                 const Lease& lease,
                                                 Store& rows) {
  // Prefetching more would read large values that do not fit into the slice.
  constexpr int64_t kPrefetchedMax = 32;
  auto key = lease.keys.lower_bound(keys.next_key);
  auto prefetched = key;
  for (; key != lease.keys.end() && !IsSliceFull(); ++key) {
    if (key == prefetched && NeedsValues(rows)) {
      std::vector<absl::string_view> names;
      for (; prefetched != lease.keys.end() &&
             std::ssize(names) < std::min(rows_left_, kPrefetchedMax);
           ++prefetched) {
        names.emplace_back(*prefetched);
      }
      if (absl::Status s = rows.Expect(names); !s.ok()) return s;
    }
    absl::StatusOr<std::optional<Row>> row = GetDeletedRow(rows, *key);
    if (!row.ok()) return row.status();
    if (!row->has_value()) {
      return absl::DataLossError(
          absl::StrCat("a lease has a key that does not exist: ", *key));
    }
    Add({.key = *key, .before = *std::move(row)});
  }
  if (key == lease.keys.end()) return true;
  keys.next_key = *key;
  return false;
}

}  // namespace jaco::kv
