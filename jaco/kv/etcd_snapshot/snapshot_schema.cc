#include "jaco/kv/etcd_snapshot/snapshot_schema.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv::schema {

std::string EncodeNumber(uint64_t number) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) {
    bytes.push_back(static_cast<char>(number >> shift));
  }
  return bytes;
}

std::optional<uint64_t> DecodeNumber(absl::string_view bytes) {
  if (bytes.size() != sizeof(uint64_t)) return std::nullopt;
  uint64_t number = 0;
  for (const char byte : bytes)
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

std::string EncodeRevisionKey(const RevisionKey& key) {
  return absl::StrCat(EncodeNumber(key.revision), "_", EncodeNumber(key.order),
                      key.is_tombstone ? "t" : "");
}

std::optional<RevisionKey> DecodeRevisionKey(absl::string_view bytes) {
  // Leaves room for arithmetic on revisions.
  constexpr uint64_t kRevisionMax = uint64_t{1} << 62;
  ByteReader reader(bytes);
  const auto revision = DecodeNumber(reader.ReadBytes(sizeof(uint64_t)));
  const absl::string_view separator = reader.ReadBytes(1);
  const auto order = DecodeNumber(reader.ReadBytes(sizeof(uint64_t)));
  const absl::string_view mark = reader.ReadBytes(reader.remaining());
  if (!reader.ok() || *revision > kRevisionMax || separator != "_" ||
      (!mark.empty() && mark != "t")) {
    return std::nullopt;
  }
  return RevisionKey{static_cast<Revision>(*revision), *order, !mark.empty()};
}

}  // namespace jaco::kv::schema
