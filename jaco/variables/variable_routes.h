#ifndef JACO_VARIABLES_VARIABLE_ROUTES_H_
#define JACO_VARIABLES_VARIABLE_ROUTES_H_

#include "jaco/net/api/route.h"

namespace jaco::net {

// Returns Nomad's routes for variables, their locks and their encryption keys.
RouteList VariableRoutes();

}  // namespace jaco::net

#endif  // JACO_VARIABLES_VARIABLE_ROUTES_H_
