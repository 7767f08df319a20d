// The key store routes of jaco's own API.

#ifndef JACO_KV_ETCD_KV_ROUTES_H_
#define JACO_KV_ETCD_KV_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Requests and responses are those of etcd's JSON gateway, with /v1/etcd in
// place of /v3.
RouteList KvRoutes();

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_KV_ROUTES_H_
