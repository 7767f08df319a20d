// Subscriptions to the event stream.

#ifndef JACO_SIM_CLUSTER_API_CALLS_EVENT_CALLS_H_
#define JACO_SIM_CLUSTER_API_CALLS_EVENT_CALLS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

struct Subscription {
  // Pairs of a topic and a key pattern. Either may be "*".
  std::vector<std::pair<std::string, std::string>> filters;
  uint64_t from = 0;  // 0 means the next change.
};

// Returns a plan that checks order, completeness, filters and permissions.
CallPlan Subscribe(const Subscription& subscription);

// `snapshot` is the index at which the server last loaded its state.
CallPlan DrawEventStream(const StateAt& now, uint64_t snapshot, Prng& prng);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_EVENT_CALLS_H_
