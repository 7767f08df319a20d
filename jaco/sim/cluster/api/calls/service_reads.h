// Reads of services and health checks, in the formats of Nomad and Consul.

#ifndef JACO_SIM_CLUSTER_API_CALLS_SERVICE_READS_H_
#define JACO_SIM_CLUSTER_API_CALLS_SERVICE_READS_H_

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

struct ServiceInstance {
  std::string id;
  std::string name;
  std::string datacenter;
  const jobs::HostFacts* node = nullptr;
  std::vector<std::string> tags;
  std::string address;
  uint32_t port = 0;
  bool healthy = false;
  json::array checks;  // Patterns.
};

// Returns the instances that `allocation` provides.
std::vector<ServiceInstance> InstancesAt(const StateAt& state,
                                         const jobs::Allocation& allocation);
// Returns the members of an instance whose change registers it again.
json::object RegistrationPattern(const ServiceInstance& instance);

CallPlan DrawServiceRead(const StateAt& now, Prng& prng);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_SERVICE_READS_H_
