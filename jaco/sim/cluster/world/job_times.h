// Returns the job and host timeouts for simulations. They are in seconds where
// production uses minutes or hours.

#ifndef JACO_SIM_CLUSTER_WORLD_JOB_TIMES_H_
#define JACO_SIM_CLUSTER_WORLD_JOB_TIMES_H_

#include "jaco/server/options.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

inline server::JobOptions JobOptionsOf(const SwarmOptions& options) {
  const Duration ttl = Seconds(1) + options.election_timeout * 2;
  return {.heartbeat_ttl = ttl,
          .heartbeat_grace = ttl / 2,
          .sweep_every = options.job_sweep ? Seconds(3) : Duration(),
          .collect_every = Seconds(2),
          .keep_allocations = Seconds(2),
          .keep_jobs = Seconds(8),
          .keep_hosts = Seconds(10),
          .plan_changes = static_cast<int>(options.plan_changes)};
}

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_JOB_TIMES_H_
