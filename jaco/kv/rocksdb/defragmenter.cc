#include "jaco/kv/rocksdb/defragmenter.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/metadata.h>

#include <algorithm>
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

// Files must not be merged across such a file. RocksDB 7.8 could move it down
// into the gap between them meanwhile, and the output would then overlap it.
bool HasFileAbove(const rocksdb::ColumnFamilyMetaData& files, int level,
                  const std::string& smallest, const std::string& largest) {
  for (const rocksdb::LevelMetaData& above : files.levels) {
    if (above.level == level) break;
    for (const rocksdb::SstFileMetaData& file : above.files) {
      if (file.smallestkey <= largest && file.largestkey >= smallest)
        return true;
    }
  }
  return false;
}

// Returns the first run of at least four files in `level` whose rows fit into
// `file_bytes`, or nothing.
std::vector<std::string> FindSmallFiles(
    const rocksdb::ColumnFamilyMetaData& family,
    const rocksdb::LevelMetaData& level, uint64_t file_bytes) {
  constexpr size_t kRunFiles = 4;
  constexpr uint64_t kEmptyFileBytes = 1000;
  for (size_t first = 0; first + kRunFiles <= level.files.size(); ++first) {
    std::vector<std::string> names;
    uint64_t bytes = 0;
    for (size_t i = first; i < level.files.size(); ++i) {
      const rocksdb::SstFileMetaData& file = level.files[i];
      bytes += file.size - std::min(file.size, kEmptyFileBytes);
      if (bytes > file_bytes ||
          HasFileAbove(family, level.level, level.files[first].smallestkey,
                       file.largestkey))
        break;
      names.push_back(file.relative_filename);
    }
    if (names.size() >= kRunFiles) return names;
  }
  return {};
}

}  // namespace

void Defragmenter::Restart() {
  pass_.reset();
  family_ = first_;
  level_ = top_level_;
  cursor_.reset();
  unmerged_.reset();
}

bool Defragmenter::MayHaveGarbage(const rocksdb::ColumnFamilyMetaData& files,
                                  const rocksdb::SstFileMetaData& file) const {
  // A file of release 0.3.0 or older is rewritten once, to get its checksums.
  if (file.file_checksum.empty()) return true;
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
    if (above.level >= std::max(level_, 1)) break;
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
    const rocksdb::ColumnFamilyMetaData& files, uint64_t file_bytes) const {
  Rewrite rewrite = {.level = level_ == 0 ? LevelBelowZero(files) : level_};
  const bool are_values = family() == Family::kValues;
  const auto& in_level = files.levels[static_cast<size_t>(level_)].files;
  std::string smallest_key;
  for (size_t i = 0; i < in_level.size(); ++i) {
    // Level 0 lists its newest file first, but must lose its oldest first.
    const rocksdb::SstFileMetaData& file =
        in_level[level_ == 0 ? in_level.size() - 1 - i : i];
    if ((cursor_.has_value() && file.largestkey <= *cursor_) ||
        !MayHaveGarbage(files, file))
      continue;
    if (rewrite.names.empty()) {
      smallest_key = file.smallestkey;
    } else if (are_values ? rewrite.bytes + file.size > file_bytes ||
                                HasFileAbove(files, level_, smallest_key,
                                             file.largestkey)
                          : level_ != 0) {
      break;
    }
    rewrite.names.push_back(file.relative_filename);
    rewrite.bytes += file.size;
    rewrite.largest_key = file.largestkey;
  }
  return rewrite;
}

Defragmenter::Rewrite Defragmenter::NextUnmerged(
    const rocksdb::ColumnFamilyMetaData& files) {
  for (; unmerged_.has_value() && !unmerged_->empty(); unmerged_->pop_back()) {
    for (const rocksdb::SstFileMetaData& file : files.levels[0].files) {
      if (file.relative_filename == unmerged_->back())
        return {{file.relative_filename}, 0, file.size, file.largestkey};
    }
  }
  return {};
}

void Defragmenter::FinishLevel(const rocksdb::ColumnFamilyMetaData& files) {
  unmerged_.reset();
  cursor_.reset();
  level_ = level_ == files.levels.back().level ? 0 : level_ + 1;
  if (level_ == top_level_) ++family_;
  if (is_done()) clean_ = pass_.value_or(clean_);
}

absl::Status Defragmenter::Step(
    KvDatabase& db, uint64_t bytes_max, Revision oldest,
    const std::vector<const rocksdb::Snapshot*>& snapshots) {
  Coverage pass =
      pass_.value_or(Coverage{db.db().GetLatestSequenceNumber(), oldest});
  // The next pass must find the rows that this one keeps for a snapshot.
  if (!snapshots.empty()) pass.sequence = clean_.sequence;
  pass_ = pass;
  int waits = 0;
  for (uint64_t bytes = 0; !is_done() && bytes < bytes_max;) {
    rocksdb::ColumnFamilyMetaData files;
    db.db().GetColumnFamilyMetaData(db.handle(family()), &files);
    const Rewrite rewrite = unmerged_.has_value()
                                ? NextUnmerged(files)
                                : NextRewrite(files, db.sizes().file_bytes);
    if (rewrite.names.empty()) {
      FinishLevel(files);
      continue;
    }
    const bool merges =
        level_ == 0 && rewrite.level != 0 && family() != Family::kValues;
    if (merges &&
        !db.HasRoomFor(files.levels[0].size +
                       files.levels[static_cast<size_t>(rewrite.level)].size)) {
      JACO_RARE("store: level 0 is defragmented in place");
      unmerged_ = rewrite.names;
      continue;
    }
    JACO_RARE("store: a large family is defragmented file by file");
    const absl::StatusOr<bool> done = db.DropGarbage(
        family(), rewrite.names, rewrite.level, oldest, snapshots);
    if (!done.ok()) return done.status();
    if (!*done) {
      if (++waits > kBusyFileWaitsMax) break;
      db.db().GetEnv()->SleepForMicroseconds(kBusyFileWaitMicroseconds);
      continue;
    }
    bytes += rewrite.bytes;
    if (level_ != 0) cursor_ = rewrite.largest_key;
    if (merges) FinishLevel(files);
  }
  return absl::OkStatus();
}

absl::Status MergeSmallFiles(KvDatabase& db) {
  for (const Family family :
       {Family::kValues, Family::kHistory, Family::kLatest, Family::kIndex}) {
    if (db.handle(family) == nullptr) continue;
    rocksdb::ColumnFamilyMetaData files;
    db.db().GetColumnFamilyMetaData(db.handle(family), &files);
    // Files of rows are soon compacted or dropped, so they are worth less work.
    const uint64_t bytes_max =
        db.sizes().file_bytes / (family == Family::kValues ? 1 : 4);
    for (const rocksdb::LevelMetaData& level : files.levels) {
      if (level.level == 0 && !db.compactions_are_paused()) continue;
      const auto names = FindSmallFiles(files, level, bytes_max);
      if (names.empty()) continue;
      JACO_RARE("store: small table files are merged");
      const auto merged = db.CompactFiles(family, names, level.level);
      if (!merged.ok()) return merged.status();
      break;
    }
  }
  return absl::OkStatus();
}

}  // namespace jaco::kv
