#ifndef JACO_CMD_DAEMON_CONNECTION_LIMIT_H_
#define JACO_CMD_DAEMON_CONNECTION_LIMIT_H_

#include <sys/resource.h>

#include <algorithm>

#include "jaco/app/server_routes.h"
#include "jaco/kv/etcd/transport/etcd_listener.h"
#include "jaco/net/http1/http_server_options.h"

namespace jaco::cmd {

// Returns the limits for each of jacod's two HTTP servers. Agents and blocking
// queries keep connections open, so the two servers split the file descriptors
// that are not reserved for jacod itself or for etcd clients.
inline net::HttpServerOptions ApiLimits(bool serves_etcd) {
  using Etcd = net::EtcdListener;
  net::HttpServerOptions options{.routes = &net::ServerRoutes()};
  rlimit files = {};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) return options;
  const rlim_t taken =
      Etcd::kFilesForServer + (serves_etcd ? Etcd::kConnectionsMax : 0);
  const rlim_t left = files.rlim_cur - std::min(files.rlim_cur, taken);
  options.connections_max = std::clamp<rlim_t>(
      left / 2, options.connections_max, Etcd::kConnectionsMax);
  // After a restart, all agents are unauthenticated at the same time.
  options.strangers_max =
      std::max(options.strangers_max, options.connections_max / 8);
  options.strangers_of_one_max = options.strangers_max / 4;
  return options;
}

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_CONNECTION_LIMIT_H_
