#include "jaco/storage/file_scrub.h"

#include <rocksdb/options.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/status.h>
#include <rocksdb/table.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/crc32c.h"
#include "jaco/env/file_system.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/log_format.h"
#include "jaco/storage/log_inspection.h"
#include "jaco/storage/log_recovery.h"
#include "jaco/storage/log_replay.h"
#include "jaco/storage/log_segment.h"
#include "jaco/storage/rocksdb_env.h"
#include "jaco/storage/rocksdb_options.h"
#include "jaco/storage/rocksdb_status.h"

namespace jaco::storage {
namespace {

// Returns true if the segments that `newest` refers to exist: those from the
// start of the log, and its successor if it is finished.
absl::StatusOr<bool> HasNeededSegments(env::FileSystem& fs,
                                       const SegmentScan& newest) {
  if (!newest.has_head()) return false;
  const absl::StatusOr<LogStart> start = LogStartOf(newest);
  if (!start.ok()) return false;
  const std::string directory = newest.path.substr(0, newest.path.rfind('/'));
  const uint64_t last = newest.sequence + (newest.finished ? 1 : 0);
  for (uint64_t sequence = start->first_segment; sequence <= last; ++sequence) {
    absl::StatusOr<bool> exists = fs.Exists(SegmentPath(directory, sequence));
    if (!exists.ok() || !*exists) return exists;
  }
  return true;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ListPaths(env::FileSystem& fs,
                                                   const std::string& directory,
                                                   absl::string_view suffix) {
  std::vector<std::string> paths;
  const auto names = fs.List(directory);
  if (absl::IsNotFound(names.status())) return paths;
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (!absl::EndsWith(name, suffix)) continue;
    paths.push_back(absl::StrCat(directory, "/", name));
  }
  std::sort(paths.begin(), paths.end());
  return paths;
}

absl::Status ScrubTableFile(env::FileSystem& fs, const std::string& path) {
  const RocksDbEnv env(fs);
  rocksdb::Options options = RepeatableOptions(env.get());
  rocksdb::BlockBasedTableOptions tables;
  tables.no_block_cache = true;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(tables));
  rocksdb::SstFileReader file(options);
  rocksdb::Status status = file.Open(path);
  if (status.ok()) status = file.VerifyChecksum();
  if (status.ok() || !fs.Exists(path).value_or(true)) return absl::OkStatus();
  return FromRocksDb(status, path);
}

absl::Status ScrubTableFile(env::FileSystem& fs, const TableFile& table) {
  constexpr uint64_t kChunkBytes = 256 << 10;
  if (table.checksum.empty()) return ScrubTableFile(fs, table.path);
  const auto file = fs.Open(table.path, env::OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return absl::OkStatus();
  if (!file.ok()) return file.status();
  std::string chunk(std::min(table.bytes, kChunkBytes), '\0');
  uint32_t crc = 0;
  for (uint64_t at = 0; at < table.bytes; at += chunk.size()) {
    const auto size = (*file)->ReadAt(at, chunk.size(), chunk.data());
    if (!size.ok()) return size.status();
    crc = Crc32c({chunk.data(), *size}, crc);
  }
  if (TableChecksumOf(crc) == table.checksum ||
      !fs.Exists(table.path).value_or(true))
    return absl::OkStatus();
  return DamageError(
      absl::StrCat(table.path, ": the checksum of the file does not match"));
}

absl::StatusOr<bool> SegmentLooksIntact(env::FileSystem& fs,
                                        const std::string& path, bool is_last) {
  const std::optional<uint64_t> sequence =
      SequenceOfName(path.substr(path.rfind('/') + 1));
  if (!sequence.has_value()) return true;
  const auto scan = ScanSegment(fs, path, *sequence);
  if (absl::IsNotFound(scan.status())) return true;
  if (!scan.ok()) return scan.status();
  if (is_last) {
    absl::StatusOr<bool> complete = HasNeededSegments(fs, *scan);
    if (!complete.ok() || !*complete) return complete;
  }
  if (scan->finished) return true;
  if (!is_last) return false;
  if (!scan->MarkedBeyondEnd()) return true;
  // The scan may have overlapped an append in progress. That append is complete
  // now, because a sync mark follows it.
  const auto again = ScanSegment(fs, path, *sequence);
  if (absl::IsNotFound(again.status())) return true;
  if (!again.ok()) return again.status();
  return again->end > scan->end;
}

absl::Status ScrubLog(env::FileSystem& fs, const std::string& directory) {
  const absl::StatusOr<LogInspection> log = InspectLog(fs, directory);
  if (log.ok() ? log->segments.empty() : absl::IsNotFound(log.status())) {
    return DamageError(
        absl::StrCat(directory, ": all log segments are missing"));
  }
  if (!log.ok()) return log.status();
  return log->damage.empty() ? absl::OkStatus() : log->damage.front();
}

}  // namespace jaco::storage
