#include "jaco/storage/table_checksum.h"

#include <rocksdb/file_checksum.h>
#include <rocksdb/metadata.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/crc32c.h"

namespace jaco::storage {
namespace {

constexpr char kTableChecksumName[] = "JacoCrc32c";

// RocksDB has a generator for CRC-32C, but no way to use ISA-L for it.
class TableChecksum final : public rocksdb::FileChecksumGenerator {
 public:
  void Update(const char* data, size_t size) override {
    crc_ = Crc32c({data, size}, crc_);
  }
  void Finalize() override {}
  std::string GetChecksum() const override { return TableChecksumOf(crc_); }
  const char* Name() const override { return kTableChecksumName; }

 private:
  uint32_t crc_ = 0;
};

class TableChecksums final : public rocksdb::FileChecksumGenFactory {
 public:
  std::unique_ptr<rocksdb::FileChecksumGenerator> CreateFileChecksumGenerator(
      const rocksdb::FileChecksumGenContext& /*context*/) override {
    return std::make_unique<TableChecksum>();
  }
  const char* Name() const override { return kTableChecksumName; }
};

}  // namespace

std::shared_ptr<rocksdb::FileChecksumGenFactory> NewTableChecksums() {
  return std::make_shared<TableChecksums>();
}

std::string TableChecksumOf(uint32_t crc) {
  return absl::StrCat(absl::Hex(crc, absl::kZeroPad8));
}

TableFile TableFileOf(const std::string& directory,
                      const rocksdb::LiveFileMetaData& file) {
  return {absl::StrCat(directory, "/", file.relative_filename), file.size,
          file.file_checksum_func_name == kTableChecksumName
              ? file.file_checksum
              : ""};
}

}  // namespace jaco::storage
