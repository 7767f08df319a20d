#include "jaco/kv/rocksdb/metadata_digest.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

void MetadataDigest::Add(absl::string_view name, absl::string_view value) {
  sum_.Add(HashOf(name, value));
}

void MetadataDigest::Remove(absl::string_view name, absl::string_view value) {
  sum_.Remove(HashOf(name, value));
}

std::string MetadataDigest::Encode(const Header& header) const {
  std::string bytes = EncodeHeader(header);
  AppendLittleEndian(sum_.value().high, &bytes);
  AppendLittleEndian(sum_.value().low, &bytes);
  return bytes;
}

MetadataDigest::Comparison MetadataDigest::Compare(absl::string_view stored,
                                                   const Header& header) const {
  // The first metadata record is written before the first entry is applied, and
  // leaves the header unchanged. With an empty header, the stored digest may
  // therefore be out of date.
  if (header == Header() || !absl::StartsWith(stored, EncodeHeader(header))) {
    return Comparison::kUnknown;
  }
  return stored == Encode(header) ? Comparison::kEqual : Comparison::kDifferent;
}

}  // namespace jaco::kv
