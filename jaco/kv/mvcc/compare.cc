#include "jaco/kv/mvcc/compare.h"

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

using etcdserverpb::Compare;

int Order(int64_t a, int64_t b) { return a < b ? -1 : (a > b ? 1 : 0); }

// Returns a negative number, 0 or a positive number if the row's field is less
// than, equal to or greater than the operand. An operand that was set for a
// different target reads as 0 or empty.
int OrderOf(const Compare& compare, const Row& row) {
  switch (compare.target()) {
    case Compare::VERSION:
      return Order(row.version, compare.version());
    case Compare::CREATE:
      return Order(row.create_revision, compare.create_revision());
    case Compare::MOD:
      return Order(row.mod_revision, compare.mod_revision());
    case Compare::VALUE:
      return row.value.view().compare(compare.value());
    case Compare::LEASE:
      return Order(row.lease, compare.lease());
    default:
      return 0;
  }
}

bool HoldsFor(const Compare& compare, const Row& row) {
  const int order = OrderOf(compare, row);
  switch (compare.result()) {
    case Compare::EQUAL:
      return order == 0;
    case Compare::NOT_EQUAL:
      return order != 0;
    case Compare::GREATER:
      return order > 0;
    case Compare::LESS:
      return order < 0;
    default:
      return false;
  }
}

// Evaluates `compare` for a missing key. Its numeric fields count as 0, and any
// comparison of its value fails.
bool HoldsForNone(const Compare& compare) {
  return compare.target() != Compare::VALUE && HoldsFor(compare, Row());
}

absl::StatusOr<bool> HoldsForAll(const Compare& compare, Store& rows) {
  const KeyRange range = RangeOf(compare.key(), compare.range_end());
  if (IsEmpty(range)) return HoldsForNone(compare);
  bool any = false;
  bool holds = true;
  const absl::Status scanned =
      rows.Scan(range, rows.revision(), [&](absl::string_view, const Row& row) {
        any = true;
        holds = HoldsFor(compare, row);
        return holds;
      });
  if (!scanned.ok()) return scanned;
  return any ? holds : HoldsForNone(compare);
}

}  // namespace

absl::StatusOr<bool> Holds(const Compare& compare, Store& rows) {
  if (!compare.range_end().empty()) return HoldsForAll(compare, rows);
  const absl::StatusOr<std::optional<Row>> row = rows.Get(compare.key());
  if (!row.ok()) return row.status();
  return row->has_value() ? HoldsFor(compare, **row) : HoldsForNone(compare);
}

}  // namespace jaco::kv
