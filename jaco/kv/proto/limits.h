// The default and highest values of the configurable limits of the key store.

#ifndef JACO_KV_PROTO_LIMITS_H_
#define JACO_KV_PROTO_LIMITS_H_

#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::kv {

inline constexpr int64_t kDefaultRequestBytes = 1'572'864;
inline constexpr int kDefaultTxnOperations = 128;
inline constexpr Duration kDefaultProgressInterval = Seconds(600);

// The highest request size that etcd recommends. A frame between members must
// hold one such request and a batch of smaller ones.
inline constexpr int64_t kRequestBytesLimit = 10 << 20;

}  // namespace jaco::kv

#endif  // JACO_KV_PROTO_LIMITS_H_
