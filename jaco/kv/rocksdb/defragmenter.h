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
// comes last, because merging its files needs more space; without that space,
// they stay where they are. For separate values it comes first, because a
// background compaction would drop none of them. Not thread-safe.
class Defragmenter {
 public:
  // A pass covers the families from `first` to `last`.
  Defragmenter(Family first, Family last)
      : first_(static_cast<int>(first)),
        end_(static_cast<int>(last) + 1),
        top_level_(first == Family::kValues ? 0 : 1) {}

  // Begins a pass, which will cover everything written before its first step.
  void Restart();
  bool is_done() const { return family_ == end_; }

  // Rewrites about `bytes_max`. Every write to `db` must be durable. Drops the
  // history before `oldest`, and the values that were replaced up to it. Keeps
  // what `snapshots` see of the latest rows.
  absl::Status Step(KvDatabase& db, uint64_t bytes_max, Revision oldest,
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
  Rewrite NextRewrite(const rocksdb::ColumnFamilyMetaData& files,
                      uint64_t file_bytes) const;
  // Returns the next of `unmerged_` that still exists.
  Rewrite NextUnmerged(const rocksdb::ColumnFamilyMetaData& files);
  void FinishLevel(const rocksdb::ColumnFamilyMetaData& files);

  const int first_;
  const int end_;
  const int top_level_;           // The level at which each family starts.
  Coverage clean_;                // That of the last complete pass.
  std::optional<Coverage> pass_;  // Absent before the first step.
  int family_ = end_;
  int level_ = top_level_;
  std::optional<std::string> cursor_;  // The last key done at this level.
  // The files that remain, if those of level 0 are rewritten one by one.
  std::optional<std::vector<std::string>> unmerged_;
};

// Merges one run of small table files in each family. RocksDB merges only
// files that overlap, so a slow writer would leave one for each flush.
absl::Status MergeSmallFiles(KvDatabase& db);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_DEFRAGMENTER_H_
