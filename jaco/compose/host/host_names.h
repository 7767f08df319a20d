// Finds service names that a compose file uses as host names.

#ifndef JACO_COMPOSE_HOST_HOST_NAMES_H_
#define JACO_COMPOSE_HOST_HOST_NAMES_H_

#include "jaco/compose/loader/document.h"

namespace jaco::compose {

// Warns about addresses such as db:5432 in the environment, command and health
// check of each service, because service names do not resolve in tasks.
void WarnOfHostNames(const Document& document, const Value& project);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_HOST_HOST_NAMES_H_
