// What `jaco doctor` says about the federation. No finding is worse than a
// warning, because a region keeps working without the others.

#ifndef JACO_JACO_OPS_OVERVIEW_REGION_PROBLEMS_H_
#define JACO_JACO_OPS_OVERVIEW_REGION_PROBLEMS_H_

#include <string>
#include <vector>

#include "jaco/ops/overview/overview.h"
#include "jaco/regions/region_monitor.h"

namespace jaco::server {

struct FederationFacts {
  enum class Exit { kNone, kLeft, kRestored };

  std::vector<regions::RegionView> views;  // See RegionMonitor::Views.
  // The name under which the region has joined, or empty if it has no key.
  std::string federated_name = {};
  Exit exit = Exit::kNone;  // Why the region is no longer federated.
};

FederationFacts FederationFactsOf(const regions::FederationState& state,
                                  const regions::RegionMonitor& monitor);

// `members` are the servers of this region.
std::vector<Problem> RegionProblems(const FederationFacts& facts,
                                    const std::vector<MemberView>& members);

}  // namespace jaco::server

#endif  // JACO_JACO_OPS_OVERVIEW_REGION_PROBLEMS_H_
