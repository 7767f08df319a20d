#include "jaco/storage/rocksdb_table_check.h"

#include <rocksdb/table.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"

namespace rocksdb {
// The library exports this function, but its installed headers omit it.
uint32_t ComputeBuiltinChecksum(ChecksumType type, const char* data,
                                size_t size);
}  // namespace rocksdb

namespace jaco::storage {
namespace {

uint64_t ReadTableVarint(ByteReader& reader) {
  uint64_t value = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    const uint64_t byte = reader.Read<uint8_t>();
    value |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return value;
}

// Returns the bytes from `begin` to `end`. Returns nothing if that is not a
// range in the file, or is far larger than the metadata of any table.
absl::StatusOr<std::string> ReadTableMetadata(env::File& file, uint64_t begin,
                                              uint64_t end) {
  if (begin > end || end - begin > kTableMetadataBytesMax) return "";
  std::string bytes(end - begin, '\0');
  const auto got = file.ReadAt(begin, bytes.size(), bytes.data());
  if (!got.ok()) return got.status();
  if (*got != bytes.size()) return "";
  return bytes;
}

// `block` includes its trailer, which ends with the checksum.
bool HasValidBlockChecksum(absl::string_view block, uint8_t type) {
  if (block.size() <= sizeof(uint32_t) || type < rocksdb::kCRC32c ||
      type > rocksdb::kXXH3) {
    return false;
  }
  const size_t size = block.size() - sizeof(uint32_t);
  return LoadLittleEndian<uint32_t>(block.data() + size) ==
         rocksdb::ComputeBuiltinChecksum(
             static_cast<rocksdb::ChecksumType>(type), block.data(), size);
}

}  // namespace

// In format version 5, the file ends with the properties block, the metaindex
// block and the footer.
absl::StatusOr<std::string> ReadPropertiesBlock(env::File& file,
                                                uint64_t size) {
  constexpr size_t kFooterBytes = 53;
  constexpr absl::string_view kPropertiesKey = "rocksdb.properties";
  if (size < kFooterBytes) return "";
  const uint64_t blocks_end = size - kFooterBytes;
  const auto footer = ReadTableMetadata(file, blocks_end, size);
  if (!footer.ok()) return footer.status();
  ByteReader reader(*footer);
  const auto checksum_type = reader.Read<uint8_t>();
  const uint64_t metaindex = ReadTableVarint(reader);
  const uint64_t metaindex_bytes = ReadTableVarint(reader);
  const uint64_t index = ReadTableVarint(reader);
  const uint64_t index_bytes = ReadTableVarint(reader);
  if (std::max({metaindex, metaindex_bytes, index, index_bytes}) >= size ||
      metaindex + metaindex_bytes + kBlockTrailerBytes != blocks_end ||
      index + index_bytes >= metaindex) {
    return "";
  }
  // In the metaindex, the offset of a block follows its full name.
  const auto blocks = ReadTableMetadata(file, metaindex, blocks_end);
  if (!blocks.ok()) return blocks.status();
  const size_t key = absl::string_view(*blocks).find(kPropertiesKey);
  if (key == absl::string_view::npos) return "";
  ByteReader handle(
      absl::string_view(*blocks).substr(key + kPropertiesKey.size()));
  auto properties = ReadTableMetadata(file, ReadTableVarint(handle), metaindex);
  if (properties.ok() && !HasValidBlockChecksum(*properties, checksum_type))
    return "";
  return properties;
}

// The properties are sorted by name. Each omits the prefix that its name shares
// with the previous one.
absl::string_view FindTableProperty(absl::string_view block,
                                    absl::string_view name) {
  ByteReader reader(block);
  std::string key;
  absl::string_view value;
  while (reader.ok() && key < name) {
    const uint64_t shared_bytes = ReadTableVarint(reader);
    const uint64_t own_bytes = ReadTableVarint(reader);
    const uint64_t value_bytes = ReadTableVarint(reader);
    if (shared_bytes > key.size()) return "";
    key.resize(shared_bytes);
    absl::StrAppend(&key, reader.ReadBytes(own_bytes));
    value = reader.ReadBytes(value_bytes);
  }
  return key == name ? value : "";
}

}  // namespace jaco::storage
