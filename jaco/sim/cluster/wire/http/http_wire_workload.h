// The client that checks the HTTP layer in worlds with `client_streams`.

#ifndef JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_WIRE_WORKLOAD_H_
#define JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_WIRE_WORKLOAD_H_

#include <vector>

#include "jaco/sim/cluster/world/cluster_workload.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

ClientKind HttpWireClientKind(const SwarmOptions& options);

// "wire-call" sends a harmless request to a server of the world, and
// "wire-scenario" runs a scenario of http_scenarios.h.
class HttpWireWorkload final : public ClusterWorkload {
 public:
  // `world` must outlive this object.
  HttpWireWorkload(World& world, const std::vector<Operation>& operations);
  ~HttpWireWorkload() override;

  void Finish() override;
  // Checks that every server responds, and releases closed connections.
  bool Recover(Runner& runner) override;

 private:
  void ScheduleNext();
  void Call(const Operation& operation);
  void RunScenario(const Operation& operation);

  World& world_;
  OperationQueue operations_;
  ApiClient client_;
  EventId next_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WIRE_HTTP_HTTP_WIRE_WORKLOAD_H_
