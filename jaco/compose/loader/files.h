// Combines compose files, following their `include` and `extends` keys.

#ifndef JACO_COMPOSE_LOADER_FILES_H_
#define JACO_COMPOSE_LOADER_FILES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "jaco/compose/loader/scope.h"

namespace jaco::compose {

// The maximum length of a chain of `include` or of `extends`.
inline constexpr size_t kChainMax = 32;

// Returns the normalized and merged contents of `paths`.
Value LoadFiles(const Scope& scope, const std::vector<std::string>& paths);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_FILES_H_
