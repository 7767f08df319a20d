// The variables of compose: ${NAME} in texts, and files of NAME=VALUE.

#ifndef JACO_JOBS_COMPOSE_INTERPOLATION_H_
#define JACO_JOBS_COMPOSE_INTERPOLATION_H_

#include <initializer_list>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/compose/document.h"

namespace jaco::jobs::compose {

// Replaces $$, $A, ${A}, and ${A:-b}, ${A:+b}, ${A:?b} with or without the
// colon. A value comes from the first of `scopes` that has it. Problems are
// reported at `line` of `document`.
std::string Interpolate(const Document& document, int line,
                        absl::string_view text,
                        std::initializer_list<const Environment*> scopes);

// Adds the variables in `text`, which is that of `document`, to `environment`.
// Their values may use `outer` and each other. No message has a value in it.
void ReadEnvFile(const Document& document, absl::string_view text,
                 const Environment& outer, Environment& environment);

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_INTERPOLATION_H_
