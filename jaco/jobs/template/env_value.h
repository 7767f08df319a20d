// Reads the value in a NAME=VALUE line of an environment file.

#ifndef JACO_JOBS_TEMPLATE_ENV_VALUE_H_
#define JACO_JOBS_TEMPLATE_ENV_VALUE_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::jobs::tmpl {

// Returns `text` without its quotes and its comment, or nullopt if the quoting
// is malformed. `text` must not begin or end with whitespace.
std::optional<std::string> ParseEnvValue(absl::string_view text);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_ENV_VALUE_H_
