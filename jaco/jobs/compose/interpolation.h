// Implements compose variables: ${NAME} in strings, and NAME=VALUE files.

#ifndef JACO_JOBS_COMPOSE_INTERPOLATION_H_
#define JACO_JOBS_COMPOSE_INTERPOLATION_H_

#include <initializer_list>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/compose/document.h"

namespace jaco::jobs::compose {

// Replaces $$, $A and ${A}, as well as ${A:-b}, ${A:+b} and ${A:?b} with or
// without the colon. Each value comes from the first of `scopes` that defines
// it. Problems are reported at `line` of `document`.
std::string Interpolate(const Document& document, int line,
                        absl::string_view text,
                        std::initializer_list<const Environment*> scopes);

// Adds the variables in `text`, the contents of `document`, to `environment`.
// Values may refer to `outer` and to earlier variables. Error messages never
// contain a value.
void ReadEnvFile(const Document& document, absl::string_view text,
                 const Environment& outer, Environment& environment);

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_INTERPOLATION_H_
