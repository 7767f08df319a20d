#ifndef JACO_JOBS_ISOLATION_HTTP_REDIRECT_H_
#define JACO_JOBS_ISOLATION_HTTP_REDIRECT_H_

#include <optional>

#include "jaco/env/processes.h"
#include "jaco/jobs/isolation/http_verdict.h"

namespace jaco::env {

// Returns the request that follows `probe` after `redirect`, or nullopt if the
// location has another scheme, host or port. The result always has the address
// and port of `probe`, so a task cannot direct its agent at another server.
std::optional<Probe> FollowRedirect(Probe probe, const HttpRedirect& redirect);

}  // namespace jaco::env

#endif  // JACO_JOBS_ISOLATION_HTTP_REDIRECT_H_
