#include "jaco/kv/rocksdb/obsolete_rows.h"

#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "jaco/kv/rocksdb/rocksdb_store_slice.h"
#include "jaco/kv/rocksdb/separate_values.h"

namespace jaco::kv {

class ObsoleteRows::RowFilter final : public rocksdb::CompactionFilter {
 public:
  explicit RowFilter(const ObsoleteRows& owner) : owner_(owner) {}

  const char* Name() const override { return owner_.Name(); }

  bool Filter(int /*level*/, const rocksdb::Slice& key,
              const rocksdb::Slice& value, std::string* /*new_value*/,
              bool* /*changed*/) const override {
    return std::ranges::none_of(owner_.states_, [&](const auto* state) {
      return owner_.IsNeeded(key, value, state);
    });
  }

 private:
  const ObsoleteRows& owner_;
};

bool ObsoleteRows::IsNeeded(const rocksdb::Slice& key,
                            const rocksdb::Slice& value,
                            const rocksdb::Snapshot* state) const {
  if (family_ == Family::kValues)
    return ValueReader(*db_, state).IsNeeded(ViewOf(key), oldest_);
  const auto options = ReadAt{state, /*fills_cache=*/false}.Options();
  rocksdb::PinnableSlice visible;
  const rocksdb::Status status =
      db_->db().Get(options, db_->handle(family_), key, &visible);
  return !status.IsNotFound() && (!status.ok() || visible == value);
}

void ObsoleteRows::Start(
    KvDatabase& db, Family family, Revision oldest,
    const std::vector<const rocksdb::Snapshot*>& snapshots) {
  db_ = &db;
  family_ = family;
  oldest_ = oldest;
  states_ = {nullptr};
  states_.insert(states_.end(), snapshots.begin(), snapshots.end());
}

std::unique_ptr<rocksdb::CompactionFilter> ObsoleteRows::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& context) {
  if (!context.is_manual_compaction || states_.empty()) return nullptr;
  return std::make_unique<RowFilter>(*this);
}

}  // namespace jaco::kv
