#ifndef JACO_AGENT_CHECKS_HTTP_REDIRECT_H_
#define JACO_AGENT_CHECKS_HTTP_REDIRECT_H_

#include <optional>

#include "jaco/agent/checks/http_verdict.h"
#include "jaco/agent/env/processes.h"

namespace jaco::agent {

// Returns the request that follows `probe` after `redirect`, or nullopt if the
// location has another scheme, host or port. The result always has the address
// and port of `probe`, so a task cannot direct its agent at another server.
std::optional<Probe> FollowRedirect(Probe probe, const HttpRedirect& redirect);

}  // namespace jaco::agent

#endif  // JACO_AGENT_CHECKS_HTTP_REDIRECT_H_
