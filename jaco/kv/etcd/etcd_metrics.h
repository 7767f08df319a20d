// Metrics under etcd's names, so that existing etcd alerts and dashboards work.

#ifndef JACO_KV_ETCD_ETCD_METRICS_H_
#define JACO_KV_ETCD_ETCD_METRICS_H_

#include <vector>

#include "jaco/base/metrics.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/method_table.h"

namespace jaco::server {

// Indexed by method number.
using CallCountsList = std::vector<CallCounts>;

// Appends the metrics that etcd's dashboards and alerts use.
void CollectEtcdMetrics(const EtcdContext& context,
                        const CallCountsList& counts, Metrics* metrics);

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_ETCD_METRICS_H_
