// The methods of KvDatabase that rewrite or delete table files.

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/metadata.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/rare.h"
#include "jaco/kv/rocksdb/drop_old_filter.h"
#include "jaco/kv/rocksdb/obsolete_rows.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/rocksdb_env.h"

namespace jaco::kv {
namespace {

// The maximum size of the metadata that is rewritten. That takes a few seconds.
constexpr uint64_t kMetadataRewriteBytesMax = uint64_t{512} << 20;

// Returns true if release 0.3.0 or older has written one of the files.
bool LacksChecksums(const rocksdb::ColumnFamilyMetaData& family) {
  for (const rocksdb::LevelMetaData& level : family.levels) {
    for (const rocksdb::SstFileMetaData& file : level.files) {
      if (file.file_checksum.empty()) return true;
    }
  }
  return false;
}

}  // namespace

bool KvDatabase::HasRoomFor(uint64_t bytes) {
  if (bytes <= sizes_.file_bytes) return true;
  return StoreDir{directory_}.CheckSpace(fs_, bytes).ok();
}

uint64_t KvDatabase::LargestCompactionBytes() const {
  const auto paths = storage::ListPaths(fs_, directory_, ".sst");
  uint64_t bytes = 0;
  for (const std::string& path : paths.value_or(std::vector<std::string>())) {
    bytes += fs_.FileSize(path).value_or(0);
    if (bytes >= 4 * sizes_.level_bytes) break;
  }
  return bytes;
}

// The files of the other large families do not overlap, so they are only moved.
absl::Status KvDatabase::FitCompactionsToDisk() {
  constexpr Family kRewritten[] = {Family::kLatest, Family::kIndex};
  // A file overlaps about ten in the next level.
  constexpr uint64_t kMergedFiles = 12;
  uint64_t bytes = 0;
  for (const Family family : kRewritten) {
    rocksdb::ColumnFamilyMetaData files;
    db_->GetColumnFamilyMetaData(handle(family), &files);
    const uint64_t merged = std::max(files.levels[0].size + sizes_.level_bytes,
                                     kMergedFiles * sizes_.file_bytes);
    bytes = std::max(bytes, std::min(files.size, merged));
  }
  // A flush may run at the same time.
  const bool pauses =
      bytes > sizes_.file_bytes && !HasRoomFor(bytes + 2 * sizes_.file_bytes);
  if (pauses == std::exchange(compactions_are_paused_, pauses))
    return absl::OkStatus();
  JACO_RARE("store: compactions follow the free space");
  rocksdb::Status status;
  for (const Family family : kRewritten) {
    if (!status.ok()) break;
    status = db_->SetOptions(
        handle(family), {{"disable_auto_compactions", pauses ? "1" : "0"}});
  }
  return Finish(status);
}

// CompactRange needs RocksDB's background threads. One pass can leave deleted
// values behind, so it is repeated while the metadata is large.
absl::Status KvDatabase::ReclaimMetadata() {
  constexpr int kPassesMax = 4;
  rocksdb::CompactRangeOptions options;
  options.exclusive_manual_compaction = true;
  options.bottommost_level_compaction =
      rocksdb::BottommostLevelCompaction::kForceOptimized;
  for (int pass = 1;; ++pass) {
    const absl::Status status =
        threads_ == storage::RocksDbThreads::kSystem
            ? Finish(db_->CompactRange(options, handle(Family::kMeta), nullptr,
                                       nullptr))
            : Rewrite(Family::kMeta);
    CountBytes(*db_);
    if (!status.ok() || metadata_bytes_ < sizes_.file_bytes ||
        pass == kPassesMax) {
      return status;
    }
  }
}

absl::Status KvDatabase::Drop(Revision revision) {
  drop_old_->SetOldest(revision);
  std::string end;
  AppendPlace({revision, 0}, &end);
  const rocksdb::Slice end_slice(end);
  const absl::Status status = Finish(rocksdb::DeleteFilesInRange(
      db_.get(), handle(Family::kHistory), nullptr, &end_slice,
      /*include_end=*/false));
  CountBytes(*db_);
  return status.ok() ? PruneIndex(revision) : status;
}

absl::Status KvDatabase::Defragment() {
  absl::Status status;
  drop_old_->ForgetValues(true);
  for (const Family family :
       {Family::kLatest, Family::kHistory, Family::kIndex}) {
    if (status.ok()) status = Rewrite(family);
  }
  drop_old_->ForgetValues(false);
  rocksdb::ColumnFamilyMetaData metadata;
  db_->GetColumnFamilyMetaData(handle(Family::kMeta), &metadata);
  if (status.ok() && LacksChecksums(metadata) && HasRoomFor(metadata.size))
    status = Rewrite(Family::kMeta);
  CountBytes(*db_);
  return status;
}

absl::StatusOr<bool> KvDatabase::DropGarbage(
    Family family, const std::vector<std::string>& names, int level,
    Revision oldest, const std::vector<const rocksdb::Snapshot*>& snapshots) {
  obsolete_rows_->Start(*this, family, oldest, snapshots);
  drop_old_->ForgetValues(true);
  absl::StatusOr<bool> done = CompactFiles(family, names, level);
  drop_old_->ForgetValues(false);
  obsolete_rows_->Stop();
  CountBytes(*db_);
  return done;
}

// Lists the files again if a background compaction got in between. If that
// keeps happening, the space is left for that compaction to reclaim.
absl::Status KvDatabase::Rewrite(Family family) {
  constexpr int kAttemptsMax = 3;
  const uint64_t bytes_max =
      family == Family::kMeta ? kMetadataRewriteBytesMax : sizes_.rewrite_bytes;
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    rocksdb::ColumnFamilyMetaData files;
    db_->GetColumnFamilyMetaData(handle(family), &files);
    if (files.size == 0 || files.size > bytes_max ||
        (family != Family::kMeta && !HasRoomFor(files.size)))
      break;
    std::vector<std::string> names;
    for (const rocksdb::LevelMetaData& level : files.levels) {
      for (const rocksdb::SstFileMetaData& file : level.files) {
        names.push_back(file.relative_filename);
      }
    }
    const auto done = CompactFiles(family, names, files.levels.back().level);
    if (!done.ok() || *done) return done.status();
    if (threads_ != storage::RocksDbThreads::kSystem) continue;
    // CompactFiles fails at once while that compaction runs, but CompactRange
    // waits for it. One starts after many deletions or after a backup.
    const absl::Status waited =
        Finish(db_->CompactRange({}, handle(family), nullptr, nullptr));
    if (!waited.ok()) return waited;
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> KvDatabase::CompactFiles(
    Family family, const std::vector<std::string>& names, int level) {
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;
  options.output_file_size_limit =
      family == Family::kIndex ? sizes_.index_file_bytes : sizes_.file_bytes;
  // Files of level 0 must not share sequence numbers.
  if (level == 0) options.output_file_size_limit = UINT64_MAX;
  const rocksdb::Status status =
      db_->CompactFiles(options, handle(family), names, level);
  const bool taken = status.IsAborted() || status.IsInvalidArgument();
  const absl::Status finished = Finish(taken ? rocksdb::Status::OK() : status);
  if (!finished.ok()) return finished;
  return !taken;
}

// Prunes the index by rewriting one file of the last level per call, in key
// order. RocksDB's own compactions are triggered by writes, so they never visit
// keys that are no longer written.
absl::Status KvDatabase::PruneIndex(Revision revision) {
  if (!thin_from_.has_value()) {
    if (revision - thinned_for_ < sizes_.prune_revisions)
      return absl::OkStatus();
    thinned_for_ = revision;
    thin_from_ = "";
  }
  rocksdb::ColumnFamilyMetaData index;
  db_->GetColumnFamilyMetaData(handle(Family::kIndex), &index);
  const rocksdb::LevelMetaData& last = index.levels.back();
  const rocksdb::SstFileMetaData* next = nullptr;
  for (const rocksdb::SstFileMetaData& file : last.files) {
    if (file.smallestkey < *thin_from_ || file.being_compacted) continue;
    if (next == nullptr || file.smallestkey < next->smallestkey) next = &file;
  }
  if (next == nullptr) {
    thin_from_ = std::nullopt;
    return absl::OkStatus();
  }
  thin_from_ = next->largestkey;
  JACO_RARE("store: a file of the index is pruned");
  return CompactFiles(Family::kIndex, {next->relative_filename}, last.level)
      .status();
}

}  // namespace jaco::kv
