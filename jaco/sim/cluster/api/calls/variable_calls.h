// Variables, their locks and their encryption keys over HTTP.

#ifndef JACO_SIM_CLUSTER_API_CALLS_VARIABLE_CALLS_H_
#define JACO_SIM_CLUSTER_API_CALLS_VARIABLE_CALLS_H_

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {

// Returns a pattern that allows neither items nor a lock.
json::object VariablePattern(const fsm::Variable& variable);

// Must outlive its plans.
class VariableCalls {
 public:
  CallPlan DrawWrite(const StateAt& now, bool with_locks, Prng& prng);
  CallPlan DrawRead(Prng& prng) const;
  CallPlan Read(const std::string& path) const;
  static CallPlan Rotate();
  static CallPlan DrawKeyCall(const StateAt& now, Prng& prng);

 private:
  struct Write;

  Expected Outcome(const Write& write, const View& view) const;
  // Returns the pattern for the items of `variable`.
  json::value ItemsOf(const fsm::Variable& variable, const View& view) const;

  // Rows are encrypted, so the items come from what clients have sent. The item
  // "serial" identifies the request.
  std::map<uint64_t, json::object> acknowledged_;  // By log index.
  // By path and serial.
  std::map<std::pair<std::string, std::string>, json::object> unacknowledged_;
  uint64_t serial_ = 0;
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_VARIABLE_CALLS_H_
