#ifndef JACO_JOBS_ISOLATION_HTTP_VERDICT_H_
#define JACO_JOBS_ISOLATION_HTTP_VERDICT_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "jaco/env/processes.h"

namespace jaco::env {

// Returns the result of an HTTP health check from the start of the response, or
// nullopt if more data is needed. Only the status line is used, so sloppy
// servers pass as they do with curl.
std::optional<ProbeResult> HttpProbeResult(absl::string_view answer);

}  // namespace jaco::env

#endif  // JACO_JOBS_ISOLATION_HTTP_VERDICT_H_
