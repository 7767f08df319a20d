#include "jaco/kv/rocksdb/rocksdb_store_format.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"
#include "jaco/storage/damage.h"

namespace jaco::kv {
namespace {

constexpr absl::string_view kMagic = "JACOKEYS";
constexpr uint8_t kVersion = 1;
// Used only while a revision is partly written. A build that knows no such
// revisions would finish it wrongly, so it must refuse the store.
constexpr uint8_t kPartialVersion = 2;
constexpr size_t kPlaceBytes = 12;
// Set in the mod_revision of a row that has a reference.
constexpr int64_t kReferenceBit = INT64_MIN;

// Escape sequences: a zero byte within a key, the key terminator, and an upper
// bound that occurs in no encoded key.
constexpr absl::string_view kZero("\0\xff", 2);
constexpr absl::string_view kEnd("\0\1", 2);
constexpr absl::string_view kBeyond("\0\2", 2);

template <typename Int>
void AppendBigEndian(Int value, std::string* out) {
  char bytes[sizeof(Int)];
  for (size_t i = 0; i < sizeof(Int); ++i) {
    bytes[i] = static_cast<char>(value >> (8 * (sizeof(Int) - 1 - i)));
  }
  out->append(bytes, sizeof(Int));
}

uint64_t LoadBigEndian(absl::string_view bytes) {
  uint64_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

void AppendEscaped(absl::string_view key, std::string* out) {
  for (size_t zero = key.find('\0'); zero != absl::string_view::npos;
       zero = key.find('\0')) {
    absl::StrAppend(out, key.substr(0, zero), kZero);
    key.remove_prefix(zero + 1);
  }
  out->append(key.data(), key.size());
}

// Removes a terminated key from the front of `bytes` and decodes it into `key`.
// Returns false if the encoding is invalid.
bool ConsumeEnded(absl::string_view* bytes, std::string* key) {
  key->clear();
  while (true) {
    const size_t zero = bytes->find('\0');
    if (zero == absl::string_view::npos) return false;
    key->append(bytes->data(), zero);
    const absl::string_view mark = bytes->substr(zero, kZero.size());
    bytes->remove_prefix(zero + mark.size());
    if (mark == kEnd) return true;
    if (mark != kZero) return false;
    key->push_back('\0');
  }
}

}  // namespace

void AppendPlace(Place place, std::string* out) {
  AppendBigEndian(static_cast<uint64_t>(place.revision), out);
  AppendBigEndian(place.order, out);
}

std::optional<Place> DecodePlace(absl::string_view bytes) {
  if (bytes.size() != kPlaceBytes) return std::nullopt;
  return Place{static_cast<Revision>(LoadBigEndian(bytes.substr(0, 8))),
               static_cast<uint32_t>(LoadBigEndian(bytes.substr(8)))};
}

void AppendTerminatedKey(absl::string_view key, std::string* out) {
  AppendEscaped(key, out);
  out->append(kEnd.data(), kEnd.size());
}

void AppendKeyUpperBound(absl::string_view key, std::string* out) {
  AppendEscaped(key, out);
  out->append(kBeyond.data(), kBeyond.size());
}

bool DecodeIndexKey(absl::string_view bytes, std::string* key, Place* place) {
  if (!ConsumeEnded(&bytes, key)) return false;
  const std::optional<Place> decoded = DecodePlace(bytes);
  if (!decoded.has_value()) return false;
  *place = *decoded;
  return true;
}

void AppendRow(const Row& row, std::string* out) {
  const bool has_reference = row.value.is_reference();
  AppendLittleEndian(row.create_revision, out);
  AppendLittleEndian(row.mod_revision | (has_reference ? kReferenceBit : 0),
                     out);
  AppendLittleEndian(row.version, out);
  AppendLittleEndian(row.lease, out);
  if (!has_reference) {
    out->append(row.value.data(), row.value.size());
    return;
  }
  const ValueReference reference = row.value.reference();
  AppendLittleEndian(reference.revision, out);
  AppendLittleEndian(reference.order, out);
  AppendLittleEndian(reference.size, out);
  AppendLittleEndian(reference.row_hash.high, out);
  AppendLittleEndian(reference.row_hash.low, out);
}

bool IsRowWithReference(absl::string_view bytes) {
  ByteReader reader(bytes);
  reader.Read<int64_t>();
  return (reader.Read<int64_t>() & kReferenceBit) != 0;
}

bool DecodeRow(absl::string_view bytes, Row* row) {
  return DecodeStoredRow(bytes, row) && !row->value.is_reference();
}

bool DecodeStoredRow(absl::string_view bytes, Row* row) {
  ByteReader reader(bytes);
  row->create_revision = reader.Read<int64_t>();
  row->mod_revision = reader.Read<int64_t>();
  row->version = reader.Read<int64_t>();
  row->lease = reader.Read<int64_t>();
  if ((row->mod_revision & kReferenceBit) == 0) {
    row->value = Value(reader.ReadBytes(reader.remaining()));
    return reader.ok();
  }
  row->mod_revision &= ~kReferenceBit;
  ValueReference reference;
  reference.revision = reader.Read<int64_t>();
  reference.order = reader.Read<uint32_t>();
  reference.size = reader.Read<uint32_t>();
  reference.row_hash.high = reader.Read<uint64_t>();
  reference.row_hash.low = reader.Read<uint64_t>();
  row->value = Value(reference);
  return reader.AtEnd();
}

void AppendUndo(absl::string_view key, const std::optional<Row>& before,
                std::string* out) {
  AppendSized(key, out);
  if (before.has_value()) AppendRow(*before, out);
}

bool IsUndoWithReference(absl::string_view bytes) {
  ByteReader reader(bytes);
  reader.ReadSized();
  return IsRowWithReference(reader.ReadBytes(reader.remaining()));
}

std::optional<Undo> DecodeUndo(absl::string_view bytes) {
  if (IsUndoWithReference(bytes)) return std::nullopt;
  return DecodeStoredUndo(bytes);
}

std::optional<Undo> DecodeStoredUndo(absl::string_view bytes) {
  ByteReader reader(bytes);
  Undo undo{.key = reader.ReadSized()};
  if (!reader.ok()) return std::nullopt;
  if (reader.AtEnd()) return undo;
  undo.before.emplace();
  if (!DecodeStoredRow(reader.ReadBytes(reader.remaining()), &*undo.before)) {
    return std::nullopt;
  }
  return undo;
}

std::string ValueKey(Place place, absl::string_view key) {
  std::string bytes;
  AppendPlace(place, &bytes);
  absl::StrAppend(&bytes, key);
  return bytes;
}

bool DecodeValueKey(absl::string_view bytes, Place* place,
                    absl::string_view* key) {
  const std::optional<Place> decoded =
      DecodePlace(bytes.substr(0, kPlaceBytes));
  if (!decoded.has_value()) return false;
  *place = *decoded;
  *key = bytes.substr(kPlaceBytes);
  return true;
}

std::string EncodeHeader(const Header& header) {
  std::string bytes(kMagic);
  const bool is_partial = header.partial_changes > 0;
  AppendLittleEndian(is_partial ? kPartialVersion : kVersion, &bytes);
  AppendLittleEndian(header.applied.value(), &bytes);
  AppendLittleEndian(header.revision, &bytes);
  AppendLittleEndian(header.compacted, &bytes);
  if (is_partial) AppendLittleEndian(header.partial_changes, &bytes);
  return bytes;
}

absl::StatusOr<Header> DecodeHeader(absl::string_view bytes,
                                    absl::string_view directory) {
  ByteReader reader(bytes);
  const bool magic = reader.ReadBytes(kMagic.size()) == kMagic;
  const auto version = reader.Read<uint8_t>();
  const bool is_partial = version == kPartialVersion;
  if (magic && reader.ok() && version != kVersion && !is_partial) {
    return absl::FailedPreconditionError(absl::StrCat(
        directory, ": key store format version ", version,
        ", this build knows only ", kVersion, " and ", kPartialVersion));
  }
  Header header;
  header.applied = raft::LogIndex(reader.Read<uint64_t>());
  header.revision = reader.Read<Revision>();
  header.compacted = reader.Read<Revision>();
  if (is_partial) header.partial_changes = reader.Read<uint32_t>();
  if (!magic || !reader.AtEnd() || header.revision < kFirstRevision ||
      (is_partial &&
       (header.partial_changes == 0 || header.compacted == header.revision)) ||
      header.compacted < 0 || header.compacted > header.revision) {
    return storage::DamageError(
        absl::StrCat(directory, ": the header of the key store is corrupt"));
  }
  return header;
}

}  // namespace jaco::kv
