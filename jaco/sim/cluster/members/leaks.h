// Finds the resources that a server still holds when no client needs them.

#ifndef JACO_JACO_SIM_CLUSTER_MEMBERS_LEAKS_H_
#define JACO_JACO_SIM_CLUSTER_MEMBERS_LEAKS_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// These count work in progress.
inline constexpr absl::string_view kWorkGauges[] = {
    "etcd_server_proposals_pending", "jaco_event_streams", "jaco_keys_backlog",
    "jaco_raft_open_requests", "jaco_variable_waiters"};
// An idle server has up to a dozen periodic timers.
inline constexpr size_t kIdleTimersMax = 16;

// Waits until the members of the cluster have returned each request, timer,
// open file and other resource that they hold now without a need. Returns false
// if the run must end.
bool AwaitNoLeaks(Runner& runner, World& world);

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_MEMBERS_LEAKS_H_
