// Writes snapshots with the contents that etcd gives them and jaco never does:
// unfinished compactions, missing tombstones, lease checkpoints and members.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_ETCD_FILE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_ETCD_FILE_H_

#include <string>

#include "jaco/base/prng.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"

namespace jaco::sim {

// Returns a snapshot of `store`. May compact `store` first, and updates it to
// what the file holds.
std::string WriteLikeEtcd(KeyModel& store, const kv::EtcdAuth& auth,
                          Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_ETCD_FILE_H_
