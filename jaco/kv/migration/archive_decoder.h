#ifndef JACO_KV_MIGRATION_ARCHIVE_DECODER_H_
#define JACO_KV_MIGRATION_ARCHIVE_DECODER_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/kv/rocksdb/export_verifier.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/store/store.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::kv {

// Extracts the keys, their history and the leases from one of jaco's multi-part
// archives. Returns data_loss if the archive is corrupt or incomplete, and
// propagates errors from the history.
class ArchiveDecoder {
 public:
  // `history` must be empty and outlive the decoder.
  explicit ArchiveDecoder(SortedHistory* history) : history_(history) {}

  // Adds the next bytes of the archive, which may be split at any point.
  absl::Status Add(absl::string_view bytes);
  // Ends the input and finishes the history.
  absl::Status Finish();

 private:
  absl::Status AddPart(absl::string_view part);
  absl::Status AddRow(const ChunkRow& row);
  absl::Status DecodeImage();
  void AddMetadata(absl::string_view name, absl::string_view value);
  absl::Status AddPut(absl::string_view key, const Row& row);
  absl::Status AddChange(Revision revision, absl::string_view key,
                         const std::optional<Row>& before);

  SortedHistory* const history_;
  server::PartedArchiveReader reader_;
  ExportVerifier verifier_;
  HistorySummary summary_;
  bool has_last_chunk_ = false;
  // The whole store, if the archive comes from a server without RocksDB.
  std::optional<std::string> image_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_ARCHIVE_DECODER_H_
