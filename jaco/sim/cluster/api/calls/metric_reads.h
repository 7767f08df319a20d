// Scrapes of a server's metrics.

#ifndef JACO_SIM_CLUSTER_API_CALLS_METRIC_READS_H_
#define JACO_SIM_CLUSTER_API_CALLS_METRIC_READS_H_

#include <cstdint>
#include <map>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim::api {

// Checks that metrics are well formed, that counters never decrease while a
// server runs, and that gauges match the state. Must outlive its plans.
class MetricReads {
 public:
  CallPlan Draw(NodeNumber server, Prng& prng);

 private:
  struct Counters {
    uint64_t starts = 0;
    uint64_t id = 0;
    std::map<std::string, uint64_t> values;  // By name and labels.
  };

  std::map<NodeNumber, Counters> last_;
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_METRIC_READS_H_
