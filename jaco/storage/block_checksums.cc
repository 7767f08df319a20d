#include "jaco/storage/block_checksums.h"

#include <rocksdb/file_checksum.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>
#include <rocksdb/table_properties.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/storage/rocksdb_table_check.h"
#include "jaco/storage/table_checksum.h"

namespace jaco::storage {
namespace {

constexpr char kBlockListProperty[] = "jaco.blocks";
constexpr size_t kBlockListEntryBytes = 8;
// Leaves space for the other properties. With blocks of 8 KiB, the list covers
// 1000 MiB, and the largest compaction writes 800 MiB.
constexpr size_t kBlockListBytesMax = kTableMetadataBytesMax - (24 << 10);

// Only the generator of a file's checksum sees the bytes that RocksDB writes,
// and only a collector can add a property. RocksDB does not connect the two,
// but creates a file's collector right after its generator, on the same thread.
thread_local std::weak_ptr<std::string> newest_block_list;

class BlockLister final : public rocksdb::FileChecksumGenerator {
 public:
  explicit BlockLister(std::unique_ptr<rocksdb::FileChecksumGenerator> file)
      : file_(std::move(file)) {
    newest_block_list = list_;
  }

  // RocksDB appends the trailer of a block separately. It consists of the
  // compression type and the checksum. Other data of that size does no harm,
  // because an entry only says which bytes the file has at an offset.
  void Update(const char* data, size_t size) override {
    file_->Update(data, size);
    if (size == kBlockTrailerBytes && offset_ < UINT32_MAX &&
        list_->size() < kBlockListBytesMax) {
      AppendLittleEndian(static_cast<uint32_t>(offset_ + 1), list_.get());
      list_->append(data + 1, size - 1);
    }
    offset_ += size;
  }
  void Finalize() override { file_->Finalize(); }
  std::string GetChecksum() const override { return file_->GetChecksum(); }
  const char* Name() const override { return file_->Name(); }

 private:
  const std::unique_ptr<rocksdb::FileChecksumGenerator> file_;
  const std::shared_ptr<std::string> list_ = std::make_shared<std::string>();
  uint64_t offset_ = 0;
};

class BlockListers final : public rocksdb::FileChecksumGenFactory {
 public:
  std::unique_ptr<rocksdb::FileChecksumGenerator> CreateFileChecksumGenerator(
      const rocksdb::FileChecksumGenContext& context) override {
    return std::make_unique<BlockLister>(
        files_->CreateFileChecksumGenerator(context));
  }
  const char* Name() const override { return files_->Name(); }

 private:
  const std::shared_ptr<rocksdb::FileChecksumGenFactory> files_ =
      NewTableChecksums();
};

class BlockListCollector final : public rocksdb::TablePropertiesCollector {
 public:
  BlockListCollector() { JACO_CHECK(list_ != nullptr); }

  const char* Name() const override { return kBlockListProperty; }
  rocksdb::Status Add(const rocksdb::Slice&, const rocksdb::Slice&) override {
    return rocksdb::Status::OK();
  }
  // RocksDB has written the rows, the filter and the index by now.
  rocksdb::Status Finish(
      rocksdb::UserCollectedProperties* properties) override {
    properties->emplace(kBlockListProperty, *list_);
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }

 private:
  const std::shared_ptr<const std::string> list_ =
      std::exchange(newest_block_list, {}).lock();
};

class BlockListCollectors final
    : public rocksdb::TablePropertiesCollectorFactory {
 public:
  const char* Name() const override { return kBlockListProperty; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(
      Context) override {
    return new BlockListCollector();
  }
};

}  // namespace

void RecordChecksums(rocksdb::Options& options) {
  options.file_checksum_gen_factory = std::make_shared<BlockListers>();
  options.table_properties_collector_factories.push_back(
      std::make_shared<BlockListCollectors>());
}

BlockChecksums::BlockChecksums(absl::string_view properties) {
  ByteReader reader(FindTableProperty(properties, kBlockListProperty));
  entries_.resize(reader.remaining() / kBlockListEntryBytes);
  for (Entry& entry : entries_) {
    entry.offset = reader.Read<uint32_t>();
    for (char& byte : entry.checksum) byte = reader.Read<char>();
  }
  // Only a file that jaco has not written can have another order.
  if (!std::ranges::is_sorted(entries_, {}, &Entry::offset)) entries_.clear();
}

// Compares single bytes, because a read can begin or end within a checksum.
void BlockChecksums::InvalidateMismatches(uint64_t offset,
                                          absl::Span<char> bytes) const {
  const uint64_t end = offset + bytes.size();
  auto entry = std::ranges::partition_point(entries_, [&](const Entry& other) {
    return other.offset + other.checksum.size() <= offset;
  });
  for (; entry != entries_.end() && entry->offset < end; ++entry) {
    for (size_t i = 0; i < entry->checksum.size(); ++i) {
      const uint64_t at = entry->offset + i;
      if (at < offset || at >= end) continue;
      char& byte = bytes[at - offset];
      const char listed = entry->checksum[i];
      if (byte == listed) continue;
      // The new value differs from both. The byte that was read would pass with
      // a misplaced block, and the listed one would hide a corrupt checksum.
      byte = static_cast<char>(byte ^ ((byte ^ listed) == 1 ? 2 : 1));
    }
  }
}

}  // namespace jaco::storage
