// A Backend that keeps the store in memory and flushes all of it to a single
// file. The simulator and servers without RocksDB use it.

#ifndef JACO_KV_STORE_MEMORY_BACKEND_H_
#define JACO_KV_STORE_MEMORY_BACKEND_H_

#include <cstdint>

#include "jaco/kv/store/backend.h"

namespace jaco::kv {

// Returns a factory for backends that request a flush every `flush_entries` log
// entries. An incoming snapshot is buffered in memory, so its transfer starts
// over after a restart.
BackendFactory MemoryBackendFactory(uint64_t flush_entries);

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_MEMORY_BACKEND_H_
