// Substitutes ${NAME} in the strings of compose files and environment files.

#ifndef JACO_COMPOSE_LOADER_INTERPOLATION_H_
#define JACO_COMPOSE_LOADER_INTERPOLATION_H_

#include <cstddef>
#include <initializer_list>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/compose/loader/document.h"

namespace jaco::compose {

// Replaces $$, $A and ${A}, as well as ${A:-b}, ${A:+b} and ${A:?b} with or
// without the colon. Each value comes from the first of `scopes` that defines
// it. Problems are reported at `line`.
std::string Interpolate(const Document& document, int line,
                        absl::string_view text,
                        std::initializer_list<const Environment*> scopes);

// Removes up to `bytes` from the start of `rest` and returns them.
absl::string_view Take(absl::string_view& rest, size_t bytes);

// Returns advice to append to a message, if an overlay hides the shell's value.
const char* HintForUnsetVariable(const Document& document,
                                 const std::string& name);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_INTERPOLATION_H_
