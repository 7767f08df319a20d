// The paths of Redis Enterprise's API. Errors include its `error_code` in
// addition to jaco's fields.

#ifndef JACO_OPS_REDIS_REDIS_PATHS_H_
#define JACO_OPS_REDIS_REDIS_PATHS_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

extern const PathFamily kRedisPaths;

}  // namespace jaco::net

#endif  // JACO_OPS_REDIS_REDIS_PATHS_H_
