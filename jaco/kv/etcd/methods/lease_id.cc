#include "jaco/kv/etcd/methods/lease_id.h"

#include <cstdint>

#include "jaco/env/entropy.h"

namespace jaco::server {

int64_t NewLeaseId(env::Entropy& entropy) {
  for (;;) {
    uint64_t id = 0;
    entropy.Fill({reinterpret_cast<uint8_t*>(&id), sizeof(id)});
    id &= static_cast<uint64_t>(INT64_MAX);
    if (id != 0) return static_cast<int64_t>(id);
  }
}

}  // namespace jaco::server
