// Compares the file of `etcdctl snapshot save` with the model.

#ifndef JACO_SIM_CLUSTER_KV_MODEL_SNAPSHOT_CHECKER_H_
#define JACO_SIM_CLUSTER_KV_MODEL_SNAPSHOT_CHECKER_H_

#include <cstdint>
#include <string>

#include "jaco/sim/cluster/kv/model/etcd_model.h"

namespace jaco::sim::key_api {

// Returns an empty string if `file` has the keys, history and leases of one
// state from revision `oldest` on. Otherwise describes a difference.
std::string SnapshotProblem(const std::string& file, const EtcdModel& model,
                            int64_t oldest);

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_MODEL_SNAPSHOT_CHECKER_H_
