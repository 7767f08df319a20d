#include "jaco/kv/rocksdb/defragmenter.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/metadata.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/rare.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {
namespace {

// A background compaction may be using the next file. A step waits several
// times, because the flush before each step can start another compaction.
constexpr int kBusyFileWaitMicroseconds = 100'000;
constexpr int kBusyFileWaitsMax = 20;

// Returns the level that takes the files of level 0. Those can overlap all
// others, so it is never the last level, which has most of the data.
int LevelBelowZero(const rocksdb::ColumnFamilyMetaData& files) {
  size_t level = 1;
  while (level + 2 < files.levels.size() && files.levels[level].files.empty())
    ++level;
  return static_cast<int>(level);
}

}  // namespace

void Defragmenter::Restart() {
  pass_.reset();
  family_ = static_cast<int>(Family::kLatest);
  level_ = 1;
  cursor_.reset();
}

bool Defragmenter::MayHaveGarbage(const rocksdb::ColumnFamilyMetaData& files,
                                  const rocksdb::SstFileMetaData& file) const {
  const Coverage pass = pass_.value_or(clean_);
  if (family() != Family::kLatest) {
    std::string end;
    AppendPlace({pass.oldest + 1, 0}, &end);
    return pass.oldest > clean_.oldest &&
           (family() == Family::kIndex || file.smallestkey < end);
  }
  // A file can have a row and its successor, if an export needed both.
  if (file.largest_seqno > clean_.sequence) return true;
  for (const rocksdb::LevelMetaData& above : files.levels) {
    if (above.level == level_) break;
    for (const rocksdb::SstFileMetaData& newer : above.files) {
      if (newer.largest_seqno > clean_.sequence &&
          newer.smallestkey <= file.largestkey &&
          newer.largestkey >= file.smallestkey)
        return true;
    }
  }
  return false;
}

Defragmenter::Rewrite Defragmenter::NextRewrite(
    const rocksdb::ColumnFamilyMetaData& files) const {
  Rewrite rewrite = {.level = level_ == 0 ? LevelBelowZero(files) : level_};
  for (const rocksdb::SstFileMetaData& file :
       files.levels[static_cast<size_t>(level_)].files) {
    if ((cursor_.has_value() && file.largestkey <= *cursor_) ||
        !MayHaveGarbage(files, file))
      continue;
    rewrite.names.push_back(file.relative_filename);
    rewrite.bytes += file.size;
    rewrite.largest_key = file.largestkey;
    if (level_ != 0) break;
  }
  return rewrite;
}

void Defragmenter::FinishLevel(const rocksdb::ColumnFamilyMetaData& files) {
  cursor_.reset();
  if (level_ == 0) ++family_;
  level_ = level_ == files.levels.back().level ? 0 : level_ + 1;
  if (is_done()) clean_ = pass_.value_or(clean_);
}

absl::Status Defragmenter::Step(
    KvDatabase& db, Revision oldest,
    const std::vector<const rocksdb::Snapshot*>& snapshots) {
  Coverage pass =
      pass_.value_or(Coverage{db.db().GetLatestSequenceNumber(), oldest});
  // The next pass must find the rows that this one keeps for a snapshot.
  if (!snapshots.empty()) pass.sequence = clean_.sequence;
  pass_ = pass;
  int waits = 0;
  for (uint64_t bytes = 0; !is_done() && bytes < db.sizes().rewrite_bytes;) {
    rocksdb::ColumnFamilyMetaData files;
    db.db().GetColumnFamilyMetaData(db.handle(family()), &files);
    const Rewrite rewrite = NextRewrite(files);
    if (rewrite.names.empty()) {
      FinishLevel(files);
      continue;
    }
    JACO_RARE("store: a large family is defragmented file by file");
    const absl::StatusOr<bool> done =
        db.DropGarbage(family(), rewrite.names, rewrite.level, snapshots);
    if (!done.ok()) return done.status();
    if (!*done) {
      if (++waits > kBusyFileWaitsMax) break;
      db.db().GetEnv()->SleepForMicroseconds(kBusyFileWaitMicroseconds);
      continue;
    }
    bytes += rewrite.bytes;
    cursor_ = rewrite.largest_key;
    if (level_ == 0) FinishLevel(files);
  }
  return absl::OkStatus();
}

}  // namespace jaco::kv
