// The etcd version that this API reports; clients choose features by it. Each
// version must be three plain numbers, or some clients reject the server.

#ifndef JACO_KV_ETCD_ETCD_VERSION_H_
#define JACO_KV_ETCD_ETCD_VERSION_H_

#include "absl/strings/string_view.h"

namespace jaco::server {

inline constexpr absl::string_view kEtcdVersion = "3.6.11";
inline constexpr absl::string_view kEtcdClusterVersion = "3.6.0";

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ETCD_VERSION_H_
