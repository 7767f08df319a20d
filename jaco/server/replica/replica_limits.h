// Limits on the number and duration of pending operations in one server.

#ifndef JACO_SERVER_REPLICA_REPLICA_LIMITS_H_
#define JACO_SERVER_REPLICA_REPLICA_LIMITS_H_

#include <cstddef>

#include "jaco/base/time.h"

namespace jaco::server {

struct ReplicaLimits {
  // Maximum size of one log write job, unless a single write is larger. Without
  // this limit, everything queued behind a slow disk would become one long
  // write, and the disk would appear to hang.
  size_t write_bytes = size_t{4} << 20;
  // A proposal that is not decided within this time fails with `timeout`. It
  // may still take effect.
  Duration propose_timeout = Seconds(10);
  Duration read_timeout = Seconds(10);
  // Maximum number of reads that have their read index and are waiting for the
  // state machine to reach it.
  size_t confirmed_reads = 16384;
  // Maximum number and total size of commands being forwarded to the leader.
  // Further commands fail with `rate_limited`.
  size_t forwards = 4096;
  size_t forward_bytes = size_t{16} << 20;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_REPLICA_LIMITS_H_
