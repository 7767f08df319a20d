#include "jaco/kv/etcd_snapshot/bolt_reader.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/bolt_format.h"

namespace jaco::kv::bolt {
namespace {

constexpr uint32_t kPageBytesMin = 512;
constexpr uint32_t kPageBytesMax = 1 << 20;
// The limit for a page together with its overflow pages.
constexpr uint64_t kNodeBytesMax = uint64_t{1} << 30;
constexpr size_t kDepthMax = 64;

absl::Status BadPage(PageId id, absl::string_view problem) {
  return CorruptionError(absl::StrCat("page ", id, " ", problem));
}

absl::StatusOr<Meta> ReadMetaPage(env::File& file, PageId id, uint64_t offset) {
  const auto bytes = ReadExactly(file, offset + kPageHeaderBytes, kMetaBytes);
  if (!bytes.ok()) return bytes.status();
  ByteReader reader(*bytes);
  const auto magic = reader.Read<uint32_t>();
  const auto version = reader.Read<uint32_t>();
  Meta meta;
  meta.page_bytes = reader.Read<uint32_t>();
  reader.Read<uint32_t>();  // Flags.
  meta.root = reader.Read<PageId>();
  reader.Read<uint64_t>();  // The root bucket's sequence number.
  reader.Read<PageId>();    // The freelist.
  meta.pages = reader.Read<uint64_t>();
  meta.transaction = reader.Read<uint64_t>();
  const uint64_t checksum =
      MetaChecksum(bytes->substr(0, kMetaBytes - sizeof(uint64_t)));
  if (magic != kMagic || reader.Read<uint64_t>() != checksum) {
    return BadPage(id, "does not match its checksum");
  }
  if (version != kFormatVersion) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("the file has bbolt format version ", version,
                     ", but only version ", kFormatVersion, " is supported"));
  }
  if (!std::has_single_bit(meta.page_bytes) ||
      meta.page_bytes < kPageBytesMin || meta.page_bytes > kPageBytesMax) {
    return BadPage(id, "has an invalid page size");
  }
  return meta;
}

}  // namespace

bool HasMagic(absl::string_view begin) {
  ByteReader reader(begin);
  reader.ReadBytes(kPageHeaderBytes);
  return reader.Read<uint32_t>() == kMagic;
}

absl::StatusOr<std::string> ReadExactly(env::File& file, uint64_t offset,
                                        size_t size) {
  std::string bytes(size, '\0');
  const absl::StatusOr<size_t> read = file.ReadAt(offset, size, bytes.data());
  if (!read.ok()) return read.status();
  if (*read == size) return bytes;
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat("the file is truncated: it ends before offset ",
                                offset + size));
}

absl::Status CorruptionError(absl::string_view detail) {
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat("the etcd snapshot is corrupt: ", detail));
}

// bbolt itself tolerates one bad meta page. That page may be the newer one, so
// tolerating it here could silently drop the last transaction.
absl::StatusOr<Meta> ReadMeta(env::File& file) {
  const absl::StatusOr<uint64_t> size = file.Size();
  if (!size.ok()) return size.status();
  const auto begin =
      ReadExactly(file, 0, std::min<uint64_t>(*size, kPageBytesMin));
  if (!begin.ok()) return begin.status();
  if (!HasMagic(*begin)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the file is not an etcd snapshot");
  }
  const absl::StatusOr<Meta> first = ReadMetaPage(file, 0, 0);
  if (!first.ok()) return first;
  const absl::StatusOr<Meta> second = ReadMetaPage(file, 1, first->page_bytes);
  if (!second.ok()) return second;
  const Meta& meta =
      second->transaction > first->transaction ? *second : *first;
  if (meta.pages > *size / meta.page_bytes) {
    return MakeError(
        ErrorCode::kDataLoss,
        absl::StrCat("the file is truncated: it has ", *size / meta.page_bytes,
                     " of ", meta.pages, " pages"));
  }
  return meta;
}

absl::StatusOr<std::map<std::string, Bucket>> ReadBuckets(env::File& file,
                                                          const Meta& meta) {
  std::map<std::string, Bucket> buckets;
  Cursor cursor(&file, meta, {.root = meta.root});
  while (true) {
    const absl::StatusOr<bool> found = cursor.Next();
    if (!found.ok()) return found.status();
    if (!*found) return buckets;
    const absl::string_view value = cursor.value();
    if (!cursor.is_bucket() || value.size() < kBucketHeaderBytes) {
      return CorruptionError("the list of buckets is invalid");
    }
    buckets[cursor.key()] = {
        .root = LoadLittleEndian<PageId>(value.data()),
        .inline_page = std::string(value.substr(kBucketHeaderBytes))};
  }
}

absl::StatusOr<bool> Cursor::Next() {
  absl::Status status;
  if (!std::exchange(started_, true)) {
    status = bucket_.root == 0 ? Push(0, bucket_.inline_page)
                               : Descend(bucket_.root);
  }
  while (status.ok() && !path_.empty()) {
    Page& page = path_.back();
    if (page.next == page.count) {
      path_.pop_back();
      continue;
    }
    const size_t offset = kPageHeaderBytes + page.next++ * kElementBytes;
    if (page.is_leaf) {
      status = ReadLeafElement(page, offset);
      if (status.ok()) return true;
    } else {
      // The child follows the position and the size of its first key.
      status = Descend(LoadLittleEndian<PageId>(page.bytes.data() + offset +
                                                2 * sizeof(uint32_t)));
    }
  }
  if (!status.ok()) return status;
  return false;
}

absl::Status Cursor::Descend(PageId id) {
  if (id < kMetaPages || id >= meta_.pages)
    return BadPage(id, "is out of range");
  const uint64_t offset = id * meta_.page_bytes;
  auto bytes = ReadExactly(*file_, offset, meta_.page_bytes);
  if (!bytes.ok()) return bytes.status();
  ByteReader header(*bytes);
  if (header.Read<PageId>() != id) return BadPage(id, "has the wrong number");
  header.Read<uint32_t>();  // The type and the number of elements.
  const uint64_t pages = uint64_t{1} + header.Read<uint32_t>();
  if (pages > meta_.pages - id || pages * meta_.page_bytes > kNodeBytesMax) {
    return BadPage(id, "is too long");
  }
  pages_read_ += pages;
  if (pages_read_ > meta_.pages || path_.size() == kDepthMax) {
    return BadPage(id, "is in a tree that uses pages twice");
  }
  if (pages > 1) bytes = ReadExactly(*file_, offset, pages * meta_.page_bytes);
  if (!bytes.ok()) return bytes.status();
  return Push(id, *std::move(bytes));
}

absl::Status Cursor::Push(PageId id, std::string bytes) {
  ByteReader header(bytes);
  header.Read<PageId>();
  const auto type = header.Read<uint16_t>();
  const size_t count = header.Read<uint16_t>();
  const size_t data_begin = kPageHeaderBytes + count * kElementBytes;
  const bool is_branch = type == kBranchPage && count > 0;
  if ((type != kLeafPage && !is_branch) || data_begin > bytes.size()) {
    return BadPage(id, "has an invalid header");
  }
  path_.push_back({.id = id,
                   .bytes = std::move(bytes),
                   .is_leaf = !is_branch,
                   .count = count,
                   .data_end = data_begin});
  return absl::OkStatus();
}

// bbolt leaves no gaps within a page. Requiring that also detects a wrong
// number of elements, which no checksum covers in a bare database.
absl::Status Cursor::ReadLeafElement(Page& page, size_t offset) {
  const absl::string_view bytes = page.bytes;
  ByteReader element(bytes.substr(offset, kElementBytes));
  is_bucket_ = (element.Read<uint32_t>() & kBucketElement) != 0;
  const uint64_t begin = uint64_t{offset} + element.Read<uint32_t>();
  const uint64_t key_bytes = element.Read<uint32_t>();
  const uint64_t value_bytes = element.Read<uint32_t>();
  const uint64_t end = begin + key_bytes + value_bytes;
  if (begin != page.data_end || end > bytes.size()) {
    return BadPage(page.id, "has a misplaced element");
  }
  page.data_end = end;
  const absl::string_view key = bytes.substr(begin, key_bytes);
  if (key <= key_) return BadPage(page.id, "has keys that are out of order");
  key_.assign(key.data(), key.size());
  value_ = bytes.substr(begin + key_bytes, value_bytes);
  return absl::OkStatus();
}

}  // namespace jaco::kv::bolt
