// Compares responses with the BulkModel.

#ifndef JACO_SIM_CLUSTER_KV_STORE_BULK_CHECKS_H_
#define JACO_SIM_CLUSTER_KV_STORE_BULK_CHECKS_H_

#include <cstdint>

#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/kv/store/bulk_model.h"

namespace jaco::sim {

// `acknowledged` is the highest revision that a client had seen when it sent
// the request.
void CheckBulkPage(const BulkModel& model,
                   const etcdserverpb::RangeRequest& request,
                   etcdserverpb::RangeResponse response, int64_t acknowledged,
                   Findings& findings);

// Checks that `response` has exactly the next events of `watch`, and advances
// the start revision of `watch` past them.
void CheckBulkEvents(const BulkModel& model,
                     const etcdserverpb::WatchResponse& response,
                     etcdserverpb::WatchCreateRequest& watch,
                     Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_STORE_BULK_CHECKS_H_
