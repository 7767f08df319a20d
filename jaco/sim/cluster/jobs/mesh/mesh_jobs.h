// Random nodes and jobs for worlds with `mesh`.

#ifndef JACO_SIM_CLUSTER_JOBS_MESH_MESH_JOBS_H_
#define JACO_SIM_CLUSTER_JOBS_MESH_MESH_JOBS_H_

#include <string>

#include "jaco/agent/env/task_networks.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/containers/container_jobs.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

inline bool HasMesh(const SwarmOptions& options) {
  return options.mesh && HasContainers(options);
}

// Returns `facts` with a new WireGuard key. The node h1 supports everything.
jobs::HostFacts WithMeshFacts(jobs::HostFacts facts, Prng& prng);

// Returns a pool that may have fewer subnets than there are nodes.
// Returns what the probes of the node `id` find while the tunnel of the node
// `broken` is dead.
agent::MeshHealth TunnelHealthOf(const jobs::JobTables& tables,
                                 const std::string& id,
                                 const std::string& broken);

std::string DrawMeshPool(Prng& prng);

// Returns a job that resembles a Compose deployment: several groups in the
// mesh, with dependencies and one-shot work. `id` must be that of a service or
// batch job for `DrawJob`.
jobs::Job DrawStack(const std::string& id, Prng& prng);

// Returns a job that fits on no node, but is so large that the servers pace the
// views of the mesh.
jobs::Job DrawLargeMeshJob(Prng& prng);

// Returns true for the generated aliases that are fixed addresses.
inline bool IsFixedAlias(const std::string& alias) {
  return alias.starts_with("172.30.");
}

// Replaces some jobs with stacks, and moves bridged groups into the mesh.
void AddMeshFeatures(jobs::Job& job, Prng& prng);
// Sometimes changes networks, routes, `every_node`, or the tasks of all groups.
void VaryMeshFeatures(jobs::Job& job, Prng& prng);
// Acts like `jaco compose stop` and `start` on groups that can be reverted.
// Those commands need feature level 10.
void VaryStops(jobs::Job& job, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MESH_MESH_JOBS_H_
