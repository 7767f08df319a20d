#include "jaco/kv/rocksdb/value_separator.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/statusor.h"
#include "jaco/base/rare.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

absl::Status ValueSeparator::WriteValues(Revision oldest, ValueUsage& usage,
                                         SortedRowWriter& writer) {
  const auto& history = layer_.history();
  for (uint32_t i = 0; i < history.size(); ++i) {
    const MemoryLayer::Past& past = history[i];
    const MemoryLayer::Entry& entry = *past.entry;
    if (IsLarge(past.before) && entry.changes.front() == i) {
      if (absl::Status s = FindStoredReference(past); !s.ok()) return s;
    }
    if (HasReference(Stored(&past.before))) {
      usage.Replace(past.place.revision,
                    SeparateValueBytes(entry.key, past.before->value));
    }
    const auto next = std::ranges::upper_bound(entry.changes, i);
    const bool is_latest = next == entry.changes.end();
    const std::optional<Row>& now =
        is_latest ? entry.now : history[*next].before;
    if (!IsLarge(now) || (!is_latest && history[*next].place.revision < oldest))
      continue;
    JACO_RARE("store: a value is written apart from its row");
    writer.Put(Family::kValues, ValueKey(past.place, entry.key),
               now->value.view());
    usage.Add(SeparateValueBytes(entry.key, now->value));
    Row row = *now;
    row.value =
        Value(ValueReference{.revision = past.place.revision,
                             .order = past.place.order,
                             .size = static_cast<uint32_t>(now->value.size()),
                             .row_hash = HashOfRow(entry.key, *now)});
    with_references_[&now] = std::move(row);
  }
  return absl::OkStatus();
}

// The row that a key had before the layer is still the database's latest. It
// has its value if an import or an earlier release wrote it.
absl::Status ValueSeparator::FindStoredReference(
    const MemoryLayer::Past& past) {
  absl::StatusOr<std::optional<Row>> stored = db_.GetStored(past.entry->key);
  if (!stored.ok() || !HasReference(*stored)) return stored.status();
  if ((*stored)->mod_revision != past.before->mod_revision)
    return db_.Damage("a row differs from what was read earlier");
  with_references_[&past.before] = *std::move(stored);
  return absl::OkStatus();
}

}  // namespace jaco::kv
