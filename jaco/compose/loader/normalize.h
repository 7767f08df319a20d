// Brings the values of one compose file into a form that can be merged.

#ifndef JACO_COMPOSE_LOADER_NORMALIZE_H_
#define JACO_COMPOSE_LOADER_NORMALIZE_H_

#include <string>

#include "jaco/compose/loader/schema.h"

namespace jaco::compose {

// Substitutes variables, rewrites short syntax, resolves paths and checks
// `value` against `type`. Removes x- keys, keys without a value, and invalid
// values, which it reports. `owner` is the value's name in messages.
void Normalize(const Scope& scope, const Type& type, const std::string& owner,
               Value& value);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_NORMALIZE_H_
