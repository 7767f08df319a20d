#include "jaco/storage/state_checksum.h"

#include <rocksdb/db.h>
#include <rocksdb/slice.h>
#include <rocksdb/status.h>
#include <rocksdb/table_properties.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "jaco/base/endian.h"
#include "jaco/base/hash.h"
#include "jaco/raft/types.h"

namespace jaco::storage {
namespace {

constexpr char kChecksumProperty[] = "jaco.checksum";

std::string EncodeChecksum(const StateChecksum& checksum) {
  std::string bytes;
  AppendLittleEndian(checksum.applied.value(), &bytes);
  AppendLittleEndian(checksum.rows, &bytes);
  AppendLittleEndian(checksum.sum, &bytes);
  return bytes;
}

std::optional<StateChecksum> DecodeChecksum(absl::string_view bytes) {
  ByteReader reader(bytes);
  StateChecksum checksum;
  checksum.applied = raft::LogIndex(reader.Read<uint64_t>());
  checksum.rows = reader.Read<uint64_t>();
  checksum.sum = reader.Read<uint64_t>();
  if (!reader.AtEnd()) return std::nullopt;
  return checksum;
}

class ChecksumCollector final : public rocksdb::TablePropertiesCollector {
 public:
  explicit ChecksumCollector(std::optional<StateChecksum> checksum)
      : checksum_(checksum) {}

  const char* Name() const override { return kChecksumProperty; }
  rocksdb::Status Add(const rocksdb::Slice&, const rocksdb::Slice&) override {
    return rocksdb::Status::OK();
  }
  rocksdb::Status Finish(
      rocksdb::UserCollectedProperties* properties) override {
    if (checksum_.has_value()) {
      properties->emplace(kChecksumProperty, EncodeChecksum(*checksum_));
    }
    return rocksdb::Status::OK();
  }
  rocksdb::UserCollectedProperties GetReadableProperties() const override {
    return {};
  }

 private:
  const std::optional<StateChecksum> checksum_;
};

class ChecksumCollectorFactory final
    : public rocksdb::TablePropertiesCollectorFactory {
 public:
  explicit ChecksumCollectorFactory(
      const std::optional<StateChecksum>* checksum)
      : checksum_(checksum) {}

  const char* Name() const override { return kChecksumProperty; }
  rocksdb::TablePropertiesCollector* CreateTablePropertiesCollector(
      Context) override {
    return new ChecksumCollector(*checksum_);
  }

 private:
  const std::optional<StateChecksum>* const checksum_;
};

}  // namespace

void StateChecksumTracker::Put(absl::string_view key, absl::string_view value) {
  const Hash128 of_key = Murmur3(key);
  const uint64_t of_row = Murmur3(value, of_key).low;
  sum_ += of_row - std::exchange(row_hashes_[of_key.low], of_row);
}

void StateChecksumTracker::Remove(absl::string_view key) {
  const auto row = row_hashes_.extract(Murmur3(key).low);
  if (!row.empty()) sum_ -= row.mapped();
}

std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> RecordInTables(
    const std::optional<StateChecksum>* checksum) {
  return std::make_shared<ChecksumCollectorFactory>(checksum);
}

rocksdb::Status ReadRecordedChecksum(rocksdb::DB& db,
                                     std::optional<StateChecksum>* checksum) {
  checksum->reset();
  rocksdb::TablePropertiesCollection tables;
  rocksdb::Status status = db.GetPropertiesOfAllTables(&tables);
  if (!status.ok()) return status;
  // If two checksums have the same index, the one in the later file is newer.
  std::pair<raft::LogIndex, uint64_t> newest;
  for (const auto& [path, table] : tables) {
    const auto& properties = table->user_collected_properties;
    const auto property = properties.find(kChecksumProperty);
    if (property == properties.end()) continue;
    const std::optional<StateChecksum> found = DecodeChecksum(property->second);
    if (!found.has_value()) {
      return rocksdb::Status::Corruption("malformed checksum property", path);
    }
    const std::pair age(found->applied, table->orig_file_number);
    if (age < newest) continue;
    newest = age;
    *checksum = found;
  }
  return status;
}

}  // namespace jaco::storage
