// Converts between absl::Status and RocksDB's statuses. RocksDB has few status
// codes and passes statuses between threads, so the original code is embedded
// in the message.

#ifndef JACO_STORAGE_ROCKSDB_STATUS_H_
#define JACO_STORAGE_ROCKSDB_STATUS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace rocksdb {
class IOStatus;
class Status;
}  // namespace rocksdb

namespace jaco::storage {

// Converts a file system error to a status that RocksDB can propagate.
rocksdb::IOStatus ToRocksDb(const absl::Status& status);

// Converts a RocksDB status, prefixing its message with `store`. An error from
// ToRocksDb gets its original code back. Corruption that RocksDB detected, or a
// missing file, becomes a DamageError (see storage/damage.h). Any other error
// is kInternal.
absl::Status FromRocksDb(const rocksdb::Status& status,
                         absl::string_view store);

}  // namespace jaco::storage

#endif  // JACO_STORAGE_ROCKSDB_STATUS_H_
