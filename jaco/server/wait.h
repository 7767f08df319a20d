#ifndef JACO_SERVER_WAIT_H_
#define JACO_SERVER_WAIT_H_

#include <cstdint>

#include "jaco/base/time.h"

namespace jaco::server {

// Parameters of a blocking query. The query returns the index of its topic's
// last change (at least 1) once that index exceeds `after`, or when `limit` has
// elapsed. Unless `stale` is set, the state then includes all previously
// acknowledged writes.
struct Wait {
  uint64_t after = 0;
  Duration limit;
  bool stale = false;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_WAIT_H_
