// Settings of the etcd API. They apply to the clients of one server, so members
// of a cluster may have different values.

#ifndef JACO_KV_ETCD_ETCD_OPTIONS_H_
#define JACO_KV_ETCD_ETCD_OPTIONS_H_

#include <cstdint>

#include "jaco/base/time.h"
#include "jaco/kv/proto/limits.h"

namespace jaco::server {

struct EtcdOptions {
  // The maximum size of a write request.
  int64_t request_bytes_max = kv::kDefaultRequestBytes;
  // The maximum length of each list in a transaction. A value above the default
  // applies to writes only from feature level 8.
  int txn_operations_max = kv::kDefaultTxnOperations;
  // The lifetime of the auth tokens that this server issues. The default is
  // long because some clients log in only once.
  Duration auth_token_ttl = Seconds(int64_t{30} * 24 * 3600);
  // The time between progress notifications to watchers that request them.
  Duration watch_progress_interval = kv::kDefaultProgressInterval;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ETCD_OPTIONS_H_
