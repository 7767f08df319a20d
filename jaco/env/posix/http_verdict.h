#ifndef JACO_ENV_POSIX_HTTP_VERDICT_H_
#define JACO_ENV_POSIX_HTTP_VERDICT_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// Judges the beginning of the answer to a check, and gives nullopt while more
// is needed. Only the status line counts, so that sloppy servers pass as with
// curl.
std::optional<ProbeResult> VerdictOn(absl::string_view answer);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_HTTP_VERDICT_H_
