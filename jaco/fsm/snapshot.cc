#include "jaco/fsm/snapshot.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/endian.h"
#include "jaco/fsm/row_set.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/raft/types.h"

namespace jaco::fsm {
namespace {

constexpr absl::string_view kMagic = "JACOSNAP";
constexpr uint32_t kVersion = 1;
constexpr size_t kHeaderBytes = 8 + 4 + 8 + 8;
constexpr size_t kRowOverheadBytes = 4 + 4;
constexpr size_t kChecksumBytes = 4;

absl::Status Damaged(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("snapshot: ", what));
}

// The version goes before the checksum: a later format may keep its own
// elsewhere.
absl::Status CheckFrame(absl::string_view bytes) {
  if (bytes.size() < kHeaderBytes + kChecksumBytes) {
    return Damaged(absl::StrCat("only ", bytes.size(), " bytes"));
  }
  ByteReader header(bytes);
  if (header.ReadBytes(kMagic.size()) != kMagic) return Damaged("bad magic");
  const auto version = header.Read<uint32_t>();
  if (version != kVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat("snapshot: format version ", version,
                     ", this build knows only ", kVersion));
  }
  const size_t body_bytes = bytes.size() - kChecksumBytes;
  if (Crc32c(bytes.substr(0, body_bytes)) !=
      LoadLittleEndian<uint32_t>(bytes.data() + body_bytes)) {
    return Damaged("checksum mismatch");
  }
  return absl::OkStatus();
}

// Writes what AppendSized would append, and returns the end.
char* StoreSized(const std::string& bytes, char* out) {
  StoreLittleEndian(static_cast<uint32_t>(bytes.size()), out);
  return std::copy(bytes.begin(), bytes.end(), out + sizeof(uint32_t));
}

char* StoreChunk(const RowSet::Chunk& chunk, char* out) {
  // Few values are in the CPU's cache. This lets the misses overlap.
  for (const SharedRow& row : chunk) {
    __builtin_prefetch(row->second.data());
    __builtin_prefetch(row->second.data() + row->second.size());
  }
  for (const SharedRow& row : chunk) {
    out = StoreSized(row->first, out);
    out = StoreSized(row->second, out);
  }
  return out;
}

// `chunks` is a range of pointers to RowSet::Chunk.
template <typename Chunks>
std::string EncodeChunks(raft::LogIndex applied, const Chunks& chunks) {
  uint64_t row_count = 0;
  size_t body_bytes = kHeaderBytes;
  for (const auto& chunk : chunks) {
    row_count += chunk->size();
    for (const SharedRow& row : *chunk) {
      body_bytes += kRowOverheadBytes + row->first.size() + row->second.size();
    }
  }
  std::string out;
  out.reserve(body_bytes + kChecksumBytes);
  out.append(kMagic.data(), kMagic.size());
  AppendLittleEndian(kVersion, &out);
  AppendLittleEndian(applied.value(), &out);
  AppendLittleEndian(row_count, &out);
  out.resize(body_bytes);
  char* next = out.data() + kHeaderBytes;
  for (const auto& chunk : chunks) next = StoreChunk(*chunk, next);
  AppendLittleEndian(Crc32c(out), &out);
  return out;
}

}  // namespace

std::string EncodeSnapshot(raft::LogIndex applied,
                           const std::vector<SharedRow>& rows) {
  return EncodeChunks(applied, std::array{&rows});
}

std::string EncodeSnapshotOfView(raft::LogIndex applied,
                                 const RowSet::View& view) {
  return EncodeChunks(applied, view.chunks());
}

absl::StatusOr<SnapshotContent> DecodeSnapshot(absl::string_view bytes) {
  if (absl::Status status = CheckFrame(bytes); !status.ok()) return status;
  ByteReader reader(bytes.substr(0, bytes.size() - kChecksumBytes));
  reader.ReadBytes(kMagic.size() + sizeof(kVersion));
  SnapshotContent content;
  content.applied = raft::LogIndex(reader.Read<uint64_t>());
  const auto row_count = reader.Read<uint64_t>();
  // Before reserving: the count may be anything, the bytes are what they are.
  if (row_count > reader.remaining() / kRowOverheadBytes) {
    return Damaged(
        absl::StrCat(row_count, " rows in ", bytes.size(), " bytes"));
  }
  content.rows.reserve(row_count);
  for (uint64_t i = 0; i < row_count; ++i) {
    const absl::string_view key = reader.ReadSized();
    content.rows.emplace_back(key, reader.ReadSized());
  }
  if (!reader.AtEnd()) return Damaged("the rows do not match its size");
  return content;
}

}  // namespace jaco::fsm
