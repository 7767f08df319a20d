#include "jaco/kv/rocksdb/obsolete_rows.h"

#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <memory>
#include <string>
#include <vector>

namespace jaco::kv {

class ObsoleteRows::RowFilter final : public rocksdb::CompactionFilter {
 public:
  explicit RowFilter(const ObsoleteRows& owner) : owner_(owner) {}

  const char* Name() const override { return owner_.Name(); }

  // A row is kept if a read fails.
  bool Filter(int /*level*/, const rocksdb::Slice& key,
              const rocksdb::Slice& value, std::string* /*new_value*/,
              bool* /*changed*/) const override {
    rocksdb::ReadOptions options;
    options.fill_cache = false;
    for (const rocksdb::Snapshot* state : owner_.states_) {
      options.snapshot = state;
      rocksdb::PinnableSlice visible;
      const rocksdb::Status status =
          owner_.db_->Get(options, owner_.family_, key, &visible);
      if (!status.IsNotFound() && (!status.ok() || visible == value))
        return false;
    }
    return true;
  }

 private:
  const ObsoleteRows& owner_;
};

void ObsoleteRows::Start(
    rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
    const std::vector<const rocksdb::Snapshot*>& snapshots) {
  db_ = &db;
  family_ = family;
  states_ = {nullptr};
  states_.insert(states_.end(), snapshots.begin(), snapshots.end());
}

std::unique_ptr<rocksdb::CompactionFilter> ObsoleteRows::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& context) {
  if (!context.is_manual_compaction || states_.empty()) return nullptr;
  return std::make_unique<RowFilter>(*this);
}

}  // namespace jaco::kv
