#include "jaco/kv/mvcc/content_digest.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/hash_sum.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/range.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

Hash128 HashOfRow(absl::string_view key, const Row& row) {
  if (row.value.is_reference()) return row.value.reference().row_hash;
  char numbers[4 * sizeof(int64_t)];
  StoreLittleEndian(row.create_revision, numbers);
  StoreLittleEndian(row.mod_revision, numbers + 8);
  StoreLittleEndian(row.version, numbers + 16);
  StoreLittleEndian(row.lease, numbers + 24);
  return Murmur3(row.value.view(),
                 Murmur3(key, Murmur3({numbers, sizeof(numbers)})));
}

void ContentDigest::Add(absl::string_view key, const Row& row) {
  rows_.Add(HashOfRow(key, row));
}

void ContentDigest::Remove(absl::string_view key, const Row& row) {
  rows_.Remove(HashOfRow(key, row));
}

void ContentDigest::Take(const Change& change) {
  if (change.before.has_value()) Remove(change.key, *change.before);
  if (change.now.has_value()) Add(change.key, *change.now);
}

std::string ContentDigest::Encode() const {
  std::string bytes;
  AppendLittleEndian(value().high, &bytes);
  AppendLittleEndian(value().low, &bytes);
  return bytes;
}

std::optional<ContentDigest> ContentDigest::Decode(absl::string_view bytes) {
  ByteReader reader(bytes);
  const auto high = reader.Read<uint64_t>();
  const auto low = reader.Read<uint64_t>();
  if (!reader.AtEnd()) return std::nullopt;
  ContentDigest digest;
  digest.rows_ = HashSum({.high = high, .low = low});
  return digest;
}

absl::StatusOr<bool> ContentReader::Step(Store& rows, int64_t rows_max) {
  JACO_CHECK(rows_max > 0);
  const absl::StatusOr<Revision> at =
      RevisionToRead(rows, at_ == 0 ? asked_ : at_);
  if (!at.ok()) return at.status();
  at_ = *at;
  int64_t count = 0;
  int64_t bytes = 0;
  bool all = true;
  const absl::Status scanned = rows.Scan(
      {.begin = next_}, at_, [&](absl::string_view key, const Row& row) {
        if (count == rows_max || bytes >= kSliceBytesMax) {
          next_ = std::string(key);
          all = false;
          return false;
        }
        ++count;
        bytes += BytesOf(key, row);
        digest_.Add(key, row);
        return true;
      });
  if (!scanned.ok()) return scanned;
  return all;
}

}  // namespace jaco::kv
