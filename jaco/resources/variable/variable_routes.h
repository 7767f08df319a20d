#ifndef JACO_RESOURCES_VARIABLE_VARIABLE_ROUTES_H_
#define JACO_RESOURCES_VARIABLE_VARIABLE_ROUTES_H_

#include "jaco/net/sansio/route.h"

namespace jaco::net {

// Nomad's paths for variables, their locks and their keys.
RouteList VariableRoutes();

}  // namespace jaco::net

#endif  // JACO_RESOURCES_VARIABLE_VARIABLE_ROUTES_H_
