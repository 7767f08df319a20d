// Lists the workloads of simulated clusters, and their kinds of clients.

#ifndef JACO_SIM_CLUSTER_RUN_WORKLOAD_LIST_H_
#define JACO_SIM_CLUSTER_RUN_WORKLOAD_LIST_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "jaco/sim/cluster/members/token_history.h"
#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

// Owns the workloads that the options of a world enable.
class WorkloadList {
 public:
  // `world` and `tokens` must outlive this object.
  WorkloadList(World& world, const std::vector<Operation>& operations,
               TokenHistory& tokens);
  ~WorkloadList();

  auto begin() const { return workloads_.begin(); }
  auto end() const { return workloads_.end(); }

 private:
  template <typename T>
  T* Add(std::unique_ptr<T> workload);

  std::vector<std::unique_ptr<ClusterWorkload>> workloads_;
};

// Returns every kind, including those that have no clients with `options`.
std::vector<ClientKind> AllClusterClientKinds(const SwarmOptions& options);

// Returns all client operations of the cluster simulation for `seed`.
std::vector<Operation> DrawClusterOperations(uint64_t seed,
                                             const SwarmOptions& options);

// Returns the option that the operation `what` needs and `options` lack, or an
// empty string.
std::string MissingClusterOption(const SwarmOptions& options,
                                 const std::string& what);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_RUN_WORKLOAD_LIST_H_
