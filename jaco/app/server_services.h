// The list of all services and their dependencies.

#ifndef JACO_APP_SERVER_SERVICES_H_
#define JACO_APP_SERVER_SERVICES_H_

#include "jaco/ops/integrity/integrity_options.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/service.h"

namespace jaco::server {

class Node;
class ReplicatedKv;

// Adds the services of all features. `node` and `keys` must outlive them.
// REQUIRES: `node` has not started.
void AddServerServices(Node* node, ReplicatedKv* keys,
                       const IntegrityOptions& integrity,
                       const AccessOptions& access, Services* services);

}  // namespace jaco::server

#endif  // JACO_APP_SERVER_SERVICES_H_
