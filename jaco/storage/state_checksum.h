// A count and checksum of the rows of a state store. They are updated with
// every write, so they show whether the scan at startup has returned all rows.
//
// They are stored as a property of each RocksDB table file. That makes them
// durable atomically with the rows, and hides them from older versions of jaco,
// which reject a store that has an unknown row.

#ifndef JACO_STORAGE_STATE_CHECKSUM_H_
#define JACO_STORAGE_STATE_CHECKSUM_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "jaco/raft/types.h"

namespace rocksdb {
class DB;
class Status;
class TablePropertiesCollectorFactory;
}  // namespace rocksdb

namespace jaco::storage {

// Describes the rows of a store whose applied index is `applied`.
struct StateChecksum {
  raft::LogIndex applied;
  uint64_t rows = 0;
  uint64_t sum = 0;

  friend bool operator==(const StateChecksum&, const StateChecksum&) = default;
};

// Keeps a StateChecksum up to date. It remembers two hashes for each row, so
// that a write does not have to read the value that it replaces.
class StateChecksumTracker {
 public:
  void Put(absl::string_view key, absl::string_view value);
  void Remove(absl::string_view key);

  StateChecksum At(raft::LogIndex applied) const {
    return {.applied = applied, .rows = row_hashes_.size(), .sum = sum_};
  }

 private:
  // Maps the hash of each key to the hash of its row.
  absl::flat_hash_map<uint64_t, uint64_t> row_hashes_;
  uint64_t sum_ = 0;
};

// Returns a factory that records `*checksum`, unless it is nullopt, in every
// table file that RocksDB writes. `checksum` must outlive the database.
std::shared_ptr<rocksdb::TablePropertiesCollectorFactory> RecordInTables(
    const std::optional<StateChecksum>* checksum);

// Sets `*checksum` to the recorded checksum with the highest applied index, or
// to nullopt if no table file of `db` has one. After an older version of jaco
// has written to the store, that index is lower than the store's.
rocksdb::Status ReadRecordedChecksum(rocksdb::DB& db,
                                     std::optional<StateChecksum>* checksum);

}  // namespace jaco::storage

#endif  // JACO_STORAGE_STATE_CHECKSUM_H_
