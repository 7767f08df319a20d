// The parts of KvDatabase that measure its table files and pace their writing.

#include <rocksdb/db.h>
#include <rocksdb/metadata.h>
#include <rocksdb/rate_limiter.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"

namespace jaco::kv {

void KvDatabase::CountBytes(rocksdb::DB& db) {
  uint64_t bytes = 0;
  if (db.GetAggregatedIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize,
                                  &bytes)) {
    bytes_ = bytes;
  }
  if (db.GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes)) {
    metadata_bytes_ = bytes;
  }
  // RocksDB's threads may call this before the database is open.
  if (is_open_ &&
      db.GetIntProperty(handle(Family::kLatest),
                        rocksdb::DB::Properties::kLiveSstFilesSize, &bytes)) {
    latest_bytes_ = bytes;
  }
  if (is_open_ && has_values() &&
      db.GetIntProperty(handle(Family::kValues),
                        rocksdb::DB::Properties::kLiveSstFilesSize, &bytes)) {
    value_bytes_ = bytes;
  }
}

void KvDatabase::CountCompactedHistory(Revision compacted) {
  if (compacted == 0) return;
  std::string end;
  AppendPlace(After(compacted), &end);
  const rocksdb::Range range("", end);
  uint64_t bytes = 0;
  uint64_t history = 0;
  uint64_t index = 0;
  const std::string& size = rocksdb::DB::Properties::kLiveSstFilesSize;
  if (!db_->GetApproximateSizes(handle(Family::kHistory), &range, 1, &bytes)
           .ok() ||
      !db_->GetIntProperty(handle(Family::kHistory), size, &history) ||
      !db_->GetIntProperty(handle(Family::kIndex), size, &index))
    return;
  // A change takes no more space in the index than in the history.
  const uint64_t kept = history - std::min(history, bytes);
  compacted_history_bytes_ = bytes + index - std::min(index, kept);
}

void KvDatabase::SetWritePace(int64_t bytes_per_second) {
  if (rate_limiter_ != nullptr &&
      rate_limiter_->GetBytesPerSecond() != bytes_per_second) {
    rate_limiter_->SetBytesPerSecond(bytes_per_second);
  }
}

size_t KvDatabase::CountExcessFiles() const {
  if (rate_limiter_ == nullptr) return 0;
  const int trigger = db_->GetOptions().level0_file_num_compaction_trigger;
  int most = trigger;
  for (rocksdb::ColumnFamilyHandle* family : Handles()) {
    std::string text;
    int files = 0;
    if (db_->GetProperty(family, "rocksdb.num-files-at-level0", &text) &&
        absl::SimpleAtoi(text, &files)) {
      most = std::max(most, files);
    }
  }
  return static_cast<size_t>(most - trigger);
}

std::vector<storage::TableFile> KvDatabase::TableFiles() const {
  std::vector<rocksdb::LiveFileMetaData> files;
  db_->GetLiveFilesMetaData(&files);
  std::vector<storage::TableFile> tables;
  tables.reserve(files.size());
  for (const rocksdb::LiveFileMetaData& file : files)
    tables.push_back(storage::TableFileOf(directory_, file));
  std::ranges::sort(tables, {}, &storage::TableFile::path);
  return tables;
}

}  // namespace jaco::kv
