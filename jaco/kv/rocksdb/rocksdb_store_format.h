// The on-disk encoding of the key store. See "Key store" in
// docs/internals/formats.md.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_STORE_FORMAT_H_
#define JACO_KV_ROCKSDB_ROCKSDB_STORE_FORMAT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// Identifies the state of a store.
struct Header {
  raft::LogIndex applied;
  Revision revision = kFirstRevision;
  Revision compacted = 0;
  uint32_t partial_changes = 0;  // See Store::partial_changes.

  // Returns the first place after all changes.
  Place end() const {
    return partial_changes > 0 ? Place{revision, partial_changes}
                               : After(revision);
  }
  friend bool operator==(const Header&, const Header&) = default;
};

// The previous row of a key that was changed.
struct Undo {
  absl::string_view key;
  std::optional<Row> before;

  friend bool operator==(const Undo&, const Undo&) = default;
};

// Encoders append to `out`. Decoders return nullopt or false for invalid input.

// A place is encoded as 12 bytes that sort in the same order as places.
void AppendPlace(Place place, std::string* out);
std::optional<Place> DecodePlace(absl::string_view bytes);

// Appends `key` with escaping and a terminator. Encoded keys sort in key order,
// and before any longer key with the same prefix.
void AppendTerminatedKey(absl::string_view key, std::string* out);
// Appends a string that is greater than every string that starts with the
// terminated `key`, and less than the next terminated key.
void AppendKeyUpperBound(absl::string_view key, std::string* out);
// Splits an index key into its key and the place that follows it.
bool DecodeIndexKey(absl::string_view bytes, std::string* key, Place* place);

// A row in the database may have a reference instead of its value. A row in an
// export may not, so only the decoders of stored rows accept one.
void AppendRow(const Row& row, std::string* out);
bool DecodeRow(absl::string_view bytes, Row* row);
bool DecodeStoredRow(absl::string_view bytes, Row* row);
bool IsRowWithReference(absl::string_view bytes);

void AppendUndo(absl::string_view key, const std::optional<Row>& before,
                std::string* out);
std::optional<Undo> DecodeUndo(absl::string_view bytes);
std::optional<Undo> DecodeStoredUndo(absl::string_view bytes);
bool IsUndoWithReference(absl::string_view bytes);

// The key of a separate value: the change that wrote it, and the changed key.
std::string ValueKey(Place place, absl::string_view key);
bool DecodeValueKey(absl::string_view bytes, Place* place,
                    absl::string_view* key);
inline Place PlaceOf(const ValueReference& reference) {
  return {reference.revision, reference.order};
}

// Keys in the metadata column family. kImportKey replaces kHeaderKey while a
// store is being imported. The keys of metadata records start with
// kMetadataPrefix.
inline constexpr char kHeaderKey[] = "h";
inline constexpr char kImportKey[] = "i";
inline constexpr char kMetadataPrefix[] = "n";
// Holds the MetadataDigest. It sorts before the metadata records, where older
// versions of jaco ignore it.
inline constexpr char kMetadataDigestKey[] = "d";
// Holds the ValueUsage of a store that has separate values.
inline constexpr char kValueUsageKey[] = "e";

std::string EncodeHeader(const Header& header);
// Returns the decoded header, kFailedPrecondition for an unsupported format
// version, or a corruption error. Error messages include `directory`.
absl::StatusOr<Header> DecodeHeader(absl::string_view bytes,
                                    absl::string_view directory);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_STORE_FORMAT_H_
