// Reads of jobs, evaluations, allocations, deployments and nodes.

#ifndef JACO_SIM_CLUSTER_API_CALLS_JOB_READS_H_
#define JACO_SIM_CLUSTER_API_CALLS_JOB_READS_H_

#include <string>

#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/net/api/query.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {

CallPlan DrawJobRead(const StateAt& now, Prng& prng);

// Returns the ID of a random row. Sometimes the row no longer exists.
template <typename Row>
std::string DrawRowId(const StateAt& now, Prng& prng) {
  const auto rows = prng.Chance(1, 8)
                        ? StateAt(now.history(), now.index() / 2).All<Row>()
                        : now.All<Row>();
  return rows.empty() ? "none" : Pick(prng, rows)->id();
}

// Returns a plan that reads one row. `show` maps the state and the row to the
// pattern of the response.
template <typename Row, typename Show>
CallPlan ReadRow(absl::string_view route, const StateAt& now, Prng& prng,
                 Show show) {
  const std::string id = DrawRowId<Row>(now, prng);
  CallPlan plan(
      route, prng.Chance(1, 2)
                 ? net::PercentEncode(id)
                 : absl::StrReplaceAll(net::PercentEncode(id), {{"%2F", "/"}}));
  plan.can_block = true;
  plan.model = [id, show](const View& view) -> Expected {
    const Row* const row = view.state.Find<Row>(id);
    if (row == nullptr) return {404};
    return {200, show(view.state, *row)};
  };
  return plan;
}

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CALLS_JOB_READS_H_
