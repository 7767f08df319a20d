// The checksum of a whole RocksDB table file, which the manifest stores. That
// of a block does not cover its position, so it misses a misdirected write.

#ifndef JACO_STORAGE_TABLE_CHECKSUM_H_
#define JACO_STORAGE_TABLE_CHECKSUM_H_

#include <cstdint>
#include <memory>
#include <string>

namespace rocksdb {
class FileChecksumGenFactory;
struct LiveFileMetaData;
}  // namespace rocksdb

namespace jaco::storage {

struct TableFile {
  std::string path;
  uint64_t bytes = 0;
  std::string checksum = {};  // Empty if release 0.3.0 or older wrote the file.
};

std::shared_ptr<rocksdb::FileChecksumGenFactory> NewTableChecksums();
// Returns the stored form of a file's CRC-32C.
std::string TableChecksumOf(uint32_t crc);

TableFile TableFileOf(const std::string& directory,
                      const rocksdb::LiveFileMetaData& file);

}  // namespace jaco::storage

#endif  // JACO_STORAGE_TABLE_CHECKSUM_H_
