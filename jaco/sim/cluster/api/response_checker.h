// Checks that some moment during a call explains its response.

#ifndef JACO_SIM_CLUSTER_API_RESPONSE_CHECKER_H_
#define JACO_SIM_CLUSTER_API_RESPONSE_CHECKER_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim::api {

struct CheckResult {
  // The prediction that matched. Unset if the response is wrong or if a fault
  // leaves it open what the response should be.
  std::optional<Expected> matched = {};
  absl::string_view invariant = {};  // Empty unless the response is wrong.
  std::string detail = {};
};

CheckResult CheckResponse(const Exchange& exchange, const StateHistory& history,
                          const AccessModel& access);

// Returns true for errors that faults may cause. A write may still take effect.
bool IsUnavailable(const ApiResponse& response);

// Returns the part of a prediction whose change must wake a blocking query.
std::string Fingerprint(Expected expected);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_RESPONSE_CHECKER_H_
