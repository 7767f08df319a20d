// The feature levels of changes that are not commands in the log.

#ifndef JACO_KV_SERVICE_STORE_LEVELS_H_
#define JACO_KV_SERVICE_STORE_LEVELS_H_

#include <cstdint>

namespace jaco::server {

// Below this level, a server may still be downgraded to a release that cannot
// read separate values.
inline constexpr uint32_t kSeparateValuesLevel = 10;
// Below this level, other members may leave the history out of HashKV.
inline constexpr uint32_t kHashedHistoryLevel = 10;

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_STORE_LEVELS_H_
