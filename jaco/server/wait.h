#ifndef JACO_SERVER_WAIT_H_
#define JACO_SERVER_WAIT_H_

#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::server {

// The terms of a blocking query. It is answered with the index of its topic's
// last change, which is at least 1, when that is above `after`, or after
// `limit`. Unless `stale`, the state then has all that was acknowledged before.
struct Wait {
  uint64_t after = 0;
  Duration limit;
  bool stale = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_WAIT_H_
