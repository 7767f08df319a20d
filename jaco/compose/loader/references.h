// Resolves what the services of a merged project refer to.

#ifndef JACO_COMPOSE_LOADER_REFERENCES_H_
#define JACO_COMPOSE_LOADER_REFERENCES_H_

#include <map>
#include <string>

#include "jaco/compose/loader/document.h"

namespace jaco::compose {

// Adds the dependencies that links, volumes_from and `service:NAME` imply.
// Reports cycles and missing services. `inactive` are the services that no
// active profile enables.
void ResolveDependencies(const Document& document,
                         const std::map<std::string, Value>& inactive,
                         Value& project);

// Adds the default network, gives networks, volumes, configs and secrets their
// full names, and removes those that no service uses. Reports undefined ones.
// Returns a map of the removed networks.
Value ResolveResources(const Document& document, Value& project);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_REFERENCES_H_
