// Runs of worlds with several regions. README.md describes them.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_RUN_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_RUN_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "jaco/sim/observer.h"
#include "jaco/sim/run_result.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

std::vector<ClientKind> RegionClientKinds(const SwarmOptions& options);

// Returns kInvalidArgument if a world with regions cannot run `scenario`.
absl::Status CheckRegionScenario(const Scenario& scenario);

// See Subject::Run. Requires HasRegions(scenario.options).
RunResult RunRegions(const Scenario& scenario, Observer* observer,
                     uint64_t last_event);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_RUN_H_
