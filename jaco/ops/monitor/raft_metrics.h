// The metrics of the Raft core.

#ifndef JACO_OPS_MONITOR_RAFT_METRICS_H_
#define JACO_OPS_MONITOR_RAFT_METRICS_H_

#include "jaco/base/metrics.h"
#include "jaco/cluster/operator_api.h"

namespace jaco::net {

// Appends this server's Raft metrics.
void AppendRaftMetrics(const server::AgentInfo& info, Metrics* metrics);

}  // namespace jaco::net

#endif  // JACO_OPS_MONITOR_RAFT_METRICS_H_
