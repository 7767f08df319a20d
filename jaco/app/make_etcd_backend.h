// Connects the etcd port's connections to a server.

#ifndef JACO_APP_MAKE_ETCD_BACKEND_H_
#define JACO_APP_MAKE_ETCD_BACKEND_H_

#include "jaco/app/app.h"
#include "jaco/env/environment.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"

namespace jaco::app {

// `app`, and the loop and disk of `environment`, must outlive the result.
net::EtcdBackend MakeEtcdBackend(const net::EtcdWireSettings& settings,
                                 const env::Environment& environment, App* app);

}  // namespace jaco::app

#endif  // JACO_APP_MAKE_ETCD_BACKEND_H_
