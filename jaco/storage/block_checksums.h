// In table format 5, the checksum of a block does not cover its position, so
// RocksDB accepts a block that the disk has written over another one. Each
// table file therefore also lists the checksums of its blocks in a table
// property.

#ifndef JACO_STORAGE_BLOCK_CHECKSUMS_H_
#define JACO_STORAGE_BLOCK_CHECKSUMS_H_

#include <array>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace rocksdb {
struct Options;
}  // namespace rocksdb

namespace jaco::storage {

// Makes RocksDB store that list in each table file that it writes, and the
// checksum of the whole file (storage/table_checksum.h) in the manifest.
void RecordChecksums(rocksdb::Options& options);

// The list of one table file. It is empty if release 0.3.0 or older wrote the
// file. Thread-safe.
class BlockChecksums {
 public:
  BlockChecksums() = default;
  // `properties` is the file's properties block.
  explicit BlockChecksums(absl::string_view properties);

  // Invalidates each checksum in `bytes`, which were read at `offset`, that
  // differs from the list. RocksDB then reports that block as corrupt when it
  // needs it. An error would also fail reads of the blocks nearby, because
  // RocksDB reads ahead.
  void InvalidateMismatches(uint64_t offset, absl::Span<char> bytes) const;

 private:
  struct Entry {
    uint32_t offset = 0;  // Of the checksum, not of the block.
    std::array<char, 4> checksum = {};
  };

  std::vector<Entry> entries_;  // Sorted by offset.
};

}  // namespace jaco::storage

#endif  // JACO_STORAGE_BLOCK_CHECKSUMS_H_
