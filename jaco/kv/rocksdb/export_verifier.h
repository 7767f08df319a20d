// Checks that an export of a key store is complete. Each column family is
// compared with a digest that does not come from a scan of that family:
//
//   latest          the content digest, which `Machine` updates on each write
//   metadata        the MetadataDigest, which RocksDbStore updates on each
//   write history, index  each other, because both list every change
//
// The sender and the receiver of a backup or snapshot transfer both run it.

#ifndef JACO_KV_ROCKSDB_EXPORT_VERIFIER_H_
#define JACO_KV_ROCKSDB_EXPORT_VERIFIER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/content_digest.h"
#include "jaco/kv/mvcc/hash_sum.h"
#include "jaco/kv/rocksdb/metadata_digest.h"
#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

// Marks `damage` as found by ExportVerifier, which means that every row was
// readable but some rows are missing. If a cluster was restored from incomplete
// rows, all members have this corruption.
absl::Status MarkAsIncomplete(absl::Status damage);
bool IsIncomplete(const absl::Status& status);

// Uses constant memory, and is cheap to copy.
class ExportVerifier {
 public:
  // Adds the rows of the next chunk. After the last chunk, returns kDataLoss if
  // the export is incomplete. The message names the incomplete part.
  absl::Status Add(ChunkReader chunk);

  // Adds all rows of `db`, which belong to a store at `header`. Returns only
  // read errors.
  absl::Status AddDatabase(const Header& header, KvDatabase& db);
  // Returns kDataLoss unless the rows so far are a complete store.
  absl::Status Finish(const Header& header) const;

 private:
  // The changes that a column family lists.
  struct Changes {
    uint64_t count = 0;
    HashSum sum;

    void Add(const Header& header, absl::string_view key, Place place);
  };

  void AddRow(const Header& header, const ChunkRow& row);
  void AddMeta(absl::string_view key, absl::string_view value);
  bool AddLatest(absl::string_view key, absl::string_view value);
  bool AddHistory(const Header& header, const ChunkRow& row);
  bool AddIndex(const Header& header, absl::string_view key);

  uint64_t malformed_rows_ = 0;
  MetadataDigest metadata_;
  std::string stored_metadata_digest_;
  uint64_t keys_ = 0;
  ContentDigest content_;
  std::optional<ContentDigest> stored_content_;
  Changes history_;
  Changes index_;
  // Buffers for decoding.
  Row row_;
  std::string changed_key_;
};

// Verifies the chunks of an export that are stored in a backup file.
class BackupVerifier {
 public:
  // Adds the next chunk. Returns kDataLoss if it is corrupt, or if it is the
  // last one and the export is incomplete. Accepts any export of a server
  // without RocksDB, which has another format and needs no scan.
  absl::Status Add(absl::string_view chunk);

 private:
  std::optional<bool> is_from_rocksdb_;  // Known after the first chunk.
  ExportVerifier verifier_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_EXPORT_VERIFIER_H_
