// Finds the settings of a project's own proxy that may guard its routes. The
// labels and variables of the other services do not show those guards.

#ifndef JACO_COMPOSE_LABELS_PROXY_GUARDS_H_
#define JACO_COMPOSE_LABELS_PROXY_GUARDS_H_

#include <string>

#include "jaco/compose/loader/reading.h"

namespace jaco::compose {

enum class ProxyKind { kTraefik, kNginx };

// Returns a clause that names such a setting of `service`, or an empty string.
std::string DescribeProxyGuards(const Value& service, ProxyKind kind);
// Returns advice to append to a message that tells the user to remove
// `service`, or an empty string.
std::string AdviceOnProxyGuards(const Value& service);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LABELS_PROXY_GUARDS_H_
