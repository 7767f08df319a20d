#ifndef JACO_CMD_DAEMON_PROCESS_METRICS_H_
#define JACO_CMD_DAEMON_PROCESS_METRICS_H_

#include "jaco/base/metrics.h"

namespace jaco::cmd {

// Collects the memory, CPU time and open files of this process, under the
// standard Prometheus metric names.
void CollectProcessMetrics(Metrics* metrics);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_PROCESS_METRICS_H_
