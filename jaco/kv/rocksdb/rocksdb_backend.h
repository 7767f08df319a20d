// Returns a factory for RocksDB backends, which servers with a disk use.

#ifndef JACO_KV_ROCKSDB_ROCKSDB_BACKEND_H_
#define JACO_KV_ROCKSDB_ROCKSDB_BACKEND_H_

#include "jaco/kv/rocksdb/rocksdb_store.h"
#include "jaco/kv/store/backend.h"

namespace jaco::kv {

BackendFactory RocksDbBackendFactory(const RocksDbStoreOptions& options);

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_ROCKSDB_BACKEND_H_
