// Frees the space of deleted data in large column families, one table file at a
// time. That needs little free space, and lets flushes take turns.

#ifndef JACO_KV_ROCKSDB_DEFRAGMENTER_H_
#define JACO_KV_ROCKSDB_DEFRAGMENTER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/store/store.h"

namespace rocksdb {
struct ColumnFamilyMetaData;
struct SstFileMetaData;
}  // namespace rocksdb

namespace jaco::kv {

// A pass visits the levels from the top, and each level in key order. Rows move
// only downward, so a background compaction cannot hide any from it. Level 0
// comes last, because merging its files needs more space. Not thread-safe.
class Defragmenter {
 public:
  // Begins a pass, which will cover everything written before its first step.
  void Restart();
  bool is_done() const { return family_ == kFamilies; }

  // Rewrites about KvDatabaseSizes::rewrite_bytes. Every write to `db` must be
  // durable. History before `oldest` is dropped, and what `snapshots` see of
  // the latest rows is kept.
  absl::Status Step(KvDatabase& db, Revision oldest,
                    const std::vector<const rocksdb::Snapshot*>& snapshots);

 private:
  // What a pass removes.
  struct Coverage {
    uint64_t sequence = 0;  // The rows that RocksDB had replaced by this one.
    Revision oldest = 0;    // The history before this revision.
  };
  struct Rewrite {
    std::vector<std::string> names;
    int level = 0;  // Of the output.
    uint64_t bytes = 0;
    std::string largest_key;
  };

  Family family() const { return static_cast<Family>(family_); }
  bool MayHaveGarbage(const rocksdb::ColumnFamilyMetaData& files,
                      const rocksdb::SstFileMetaData& file) const;
  // Returns no names if nothing is left to do at the cursor's level.
  Rewrite NextRewrite(const rocksdb::ColumnFamilyMetaData& files) const;
  void FinishLevel(const rocksdb::ColumnFamilyMetaData& files);

  Coverage clean_;                // That of the last complete pass.
  std::optional<Coverage> pass_;  // Absent before the first step.
  int family_ = kFamilies;
  int level_ = 1;
  std::optional<std::string> cursor_;  // The last key done at this level.
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_DEFRAGMENTER_H_
