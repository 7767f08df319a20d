#ifndef JACO_CMD_CONNECTION_LIMIT_H_
#define JACO_CMD_CONNECTION_LIMIT_H_

#include <sys/resource.h>

#include <algorithm>

#include "jaco/net/etcd_listener.h"
#include "jaco/net/http_server_options.h"

namespace jaco::cmd {

// The limits of each of jacod's two HTTP servers. Agents and blocking queries
// hold connections, so the two share the open files that neither the server
// itself nor the clients of etcd may need.
inline net::HttpServerOptions ApiLimits(bool serves_etcd) {
  using Etcd = net::EtcdListener;
  net::HttpServerOptions options;
  rlimit files = {};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return options;
  const rlim_t taken =
      Etcd::kFilesForServer + (serves_etcd ? Etcd::kConnectionsMax : 0);
  const rlim_t left = files.rlim_cur - std::min(files.rlim_cur, taken);
  options.connections_max = std::clamp<rlim_t>(
      left / 2, options.connections_max, Etcd::kConnectionsMax);
  return options;
}

}  // namespace jaco::cmd

#endif  // JACO_CMD_CONNECTION_LIMIT_H_
