#ifndef JACO_KV_ETCD_METHODS_LEASE_ID_H_
#define JACO_KV_ETCD_METHODS_LEASE_ID_H_

#include <cstdint>

#include "jaco/env/entropy.h"

namespace jaco::server {

// Returns a positive lease ID. The low bits are random, because some clients
// use only those.
int64_t NewLeaseId(env::Entropy& entropy);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_LEASE_ID_H_
