// An address at which the etcd API, or a part of it, is served.

#ifndef JACO_KV_ETCD_ETCD_ENDPOINT_H_
#define JACO_KV_ETCD_ETCD_ENDPOINT_H_

#include <string>

namespace jaco::net {

struct EtcdEndpoint {
  enum class Serves {
    kAll,
    kHttp,     // Everything except gRPC.
    kMetrics,  // Only the version, health and metrics endpoints.
  };

  std::string Url() const {
    if (host_port.empty()) return (tls ? "unixs://" : "unix://") + socket_path;
    return (tls ? "https://" : "http://") + host_port;
  }

  bool tls = true;
  // Exactly one is set: a numeric TCP address, or the path of a Unix socket.
  std::string host_port;
  std::string socket_path;
  Serves serves = Serves::kAll;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_ETCD_ENDPOINT_H_
