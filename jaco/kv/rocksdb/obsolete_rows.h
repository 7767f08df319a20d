// Lets a table file of the latest rows be rewritten alone. An ordinary
// compaction drops a row only when it merges the row with its successor, which
// can involve every file of the store at once.

#ifndef JACO_KV_ROCKSDB_OBSOLETE_ROWS_H_
#define JACO_KV_ROCKSDB_OBSOLETE_ROWS_H_

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <memory>
#include <vector>

namespace jaco::kv {

// Affects only manual compactions. Their thread must call the methods below.
class ObsoleteRows final : public rocksdb::CompactionFilterFactory {
 public:
  // Until the call of Stop, drops the rows that neither the current state of
  // `family` nor one of `snapshots` has. Every write must be durable, because a
  // crash would otherwise lose a row together with its successor.
  void Start(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family,
             const std::vector<const rocksdb::Snapshot*>& snapshots);
  void Stop() { states_.clear(); }

  const char* Name() const override { return "JacoObsoleteRows"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  class RowFilter;

  rocksdb::DB* db_ = nullptr;
  rocksdb::ColumnFamilyHandle* family_ = nullptr;
  // Null stands for the current state.
  std::vector<const rocksdb::Snapshot*> states_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_OBSOLETE_ROWS_H_
