// etcd's downgrade API, which jaco refuses: etcd API versions say nothing about
// jaco's own version.

#ifndef JACO_KV_ETCD_METHODS_DOWNGRADE_H_
#define JACO_KV_ETCD_METHODS_DOWNGRADE_H_

#include "absl/status/status.h"
#include "jaco/kv/proto/admin.pb.h"

namespace jaco::server {

// Returns the error for `request`. Every downgrade request is refused.
absl::Status DowngradeRefusal(const etcdserverpb::DowngradeRequest& request);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_DOWNGRADE_H_
