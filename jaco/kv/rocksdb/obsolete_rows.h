// Lets a table file of the latest rows or of separate values be rewritten
// alone. An ordinary compaction drops a row only when it merges the row with
// its successor, which can involve every file of the store at once. A value has
// no successor at all.

#ifndef JACO_KV_ROCKSDB_OBSOLETE_ROWS_H_
#define JACO_KV_ROCKSDB_OBSOLETE_ROWS_H_

#include <rocksdb/compaction_filter.h>
#include <rocksdb/db.h>

#include <memory>
#include <vector>

#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Affects only manual compactions. Their thread must call the methods below.
class ObsoleteRows final : public rocksdb::CompactionFilterFactory {
 public:
  // Until the call of Stop, drops the rows of `family` that neither the current
  // state nor one of `snapshots` needs. The changes up to revision `oldest`
  // need no values. Every write must be durable, because a crash would
  // otherwise lose a row together with its successor.
  void Start(KvDatabase& db, Family family, Revision oldest,
             const std::vector<const rocksdb::Snapshot*>& snapshots);
  void Stop() { states_.clear(); }

  const char* Name() const override { return "JacoObsoleteRows"; }
  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;

 private:
  class RowFilter;

  // Returns true if a read fails.
  bool IsNeeded(const rocksdb::Slice& key, const rocksdb::Slice& value,
                const rocksdb::Snapshot* state) const;

  KvDatabase* db_ = nullptr;
  Family family_ = Family::kLatest;
  Revision oldest_ = 0;
  // Null stands for the current state.
  std::vector<const rocksdb::Snapshot*> states_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_OBSOLETE_ROWS_H_
