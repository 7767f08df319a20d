// The list of all services that need nothing but the server's `Node`.

#ifndef JACO_APP_SERVICE_RESOURCES_H_
#define JACO_APP_SERVICE_RESOURCES_H_

#include <vector>

#include "jaco/server/service.h"

namespace jaco::server {

// Returns the services in the order in which a server creates them.
std::vector<NamedService> ServiceResources();

}  // namespace jaco::server

#endif  // JACO_APP_SERVICE_RESOURCES_H_
