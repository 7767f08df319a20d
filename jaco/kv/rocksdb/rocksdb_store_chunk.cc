#include "jaco/kv/rocksdb/rocksdb_store_chunk.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/kv/rocksdb/rocksdb_store_db.h"
#include "jaco/kv/rocksdb/rocksdb_store_format.h"

namespace jaco::kv {

ChunkBuilder::ChunkBuilder(const Header& header, absl::string_view begin)
    : position_(begin) {
  AppendSized(EncodeHeader(header), &head_);
  AppendSized(begin, &head_);
}

void ChunkBuilder::Add(const ChunkRow& row) {
  const char family = static_cast<char>(row.family);
  rows_.push_back(family);
  AppendSized(row.key, &rows_);
  AppendSized(row.value, &rows_);
  position_.assign(1, family);
  absl::StrAppend(&position_, row.key);
}

std::string ChunkBuilder::Finish(absl::string_view end) const {
  std::string chunk = head_;
  AppendSized(end, &chunk);
  chunk.reserve(chunk.size() + rows_.size() + sizeof(uint32_t));
  chunk += rows_;
  AppendLittleEndian(Crc32c(chunk), &chunk);
  return chunk;
}

std::optional<ChunkReader> ChunkReader::Open(absl::string_view chunk) {
  constexpr size_t kCrcBytes = sizeof(uint32_t);
  if (chunk.size() < kCrcBytes) return std::nullopt;
  const absl::string_view data = chunk.substr(0, chunk.size() - kCrcBytes);
  const auto crc = LoadLittleEndian<uint32_t>(chunk.data() + data.size());
  if (crc != Crc32c(data)) return std::nullopt;
  ChunkReader reader(data);
  const absl::StatusOr<Header> header =
      DecodeHeader(reader.rows_.ReadSized(), "chunk");
  if (!header.ok()) return std::nullopt;
  reader.header_ = *header;
  reader.begin_ = reader.rows_.ReadSized();
  reader.end_ = reader.rows_.ReadSized();
  if (!reader.rows_.ok()) return std::nullopt;
  return reader;
}

std::optional<ChunkRow> ChunkReader::Next() {
  if (!rows_.ok() || rows_.AtEnd()) return std::nullopt;
  const auto family = rows_.Read<uint8_t>();
  ChunkRow row{.family = static_cast<Family>(family)};
  row.key = rows_.ReadSized();
  row.value = rows_.ReadSized();
  if (family >= kFamilies) rows_.ReadBytes(rows_.remaining() + 1);
  if (!rows_.ok()) return std::nullopt;
  return row;
}

}  // namespace jaco::kv
