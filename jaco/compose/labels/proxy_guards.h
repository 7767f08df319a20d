// Reads the settings of a project's own proxy, which may guard its routes.

#ifndef JACO_COMPOSE_LABELS_PROXY_GUARDS_H_
#define JACO_COMPOSE_LABELS_PROXY_GUARDS_H_

#include <string>

#include "jaco/compose/mesh/stack.h"
#include "jaco/jobs/file/routers/routers.h"

namespace jaco::compose {

// `service` may be inactive, and need not be a proxy.
jobs::FormerProxy FormerProxyOf(const Stack& stack, Value service);
// Returns advice to append to a message that tells the user to remove
// `service`, or an empty string.
std::string AdviceOnProxyGuards(const Stack& stack, const Value& service);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LABELS_PROXY_GUARDS_H_
