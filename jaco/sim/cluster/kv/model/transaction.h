// etcd's rules for executing a valid transaction.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_TRANSACTION_H_
#define JACO_SIM_CLUSTER_KV_MODEL_TRANSACTION_H_

#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"

namespace jaco::sim::key_api {

// Runs `request` on the keys of `state`. `writable` is null for a read-only
// request. Otherwise it points to `keys`, and `state` is the latest state.
Outcome RunTransaction(const pb::TxnRequest& request, const State& state,
                       const KeySpace& keys, KeySpace* writable);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_TRANSACTION_H_
