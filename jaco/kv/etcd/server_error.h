#ifndef JACO_KV_ETCD_SERVER_ERROR_H_
#define JACO_KV_ETCD_SERVER_ERROR_H_

#include "absl/status/status.h"

namespace jaco::server {

// Returns the etcd error that is closest to a jaco error.
absl::Status EtcdErrorOf(const absl::Status& status);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_SERVER_ERROR_H_
