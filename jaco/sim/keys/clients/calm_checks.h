// Checks the promises that hold only without faults: events arrive, locks are
// handed on, leases expire and history is compacted. It also makes the requests
// that are too large for a faulty network.

#ifndef JACO_SIM_KEYS_CLIENTS_CALM_CHECKS_H_
#define JACO_SIM_KEYS_CLIENTS_CALM_CHECKS_H_

#include <deque>

#include "jaco/sim/keys/clients/client_context.h"
#include "jaco/sim/keys/clients/watch_client.h"
#include "jaco/sim/runner.h"

namespace jaco::sim::key_api {

// Requires that auth is disabled and no alarm is raised. `watchers` may still
// have streams from the time of the faults. Returns false if the run must end.
bool RunCalmChecks(ClientContext& context, Runner& runner,
                   std::deque<WatchClient>& watchers);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_KEYS_CLIENTS_CALM_CHECKS_H_
