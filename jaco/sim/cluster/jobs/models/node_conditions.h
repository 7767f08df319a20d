// The attributes of simulated nodes, and a truth table of conditions on them.
// The table lets the models decide constraints without evaluating them.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_NODE_CONDITIONS_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_NODE_CONDITIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::sim {

// Adds the attributes that the conditions refer to. There are four kinds of
// node, which `number` selects.
void AddNodeAttributes(uint32_t number, jobs::HostFacts& facts);

jobs::Constraint DrawNodeCondition(Prng& prng);
void DrawDatacenters(jobs::Job& job, Prng& prng);

// Requires a condition of a generated job.
bool ConditionHolds(const jobs::Constraint& condition, const jobs::Host& host);

bool IsInJobDatacenter(const jobs::Job& job, const jobs::Host& host);

// Returns the first constraint that rules out the node whatever runs on it, or
// null.
const jobs::Constraint* BrokenConstraint(const jobs::Job& job,
                                         const jobs::Group& group,
                                         const jobs::Host& host);

// Returns true if the node is in a datacenter of the job and meets all
// constraints other than distinct_hosts and distinct_property.
bool MeetsConstraints(const jobs::Job& job, const jobs::Group& group,
                      const jobs::Host& host);

// Returns true if the node is also ready and eligible, and has the drivers.
bool AcceptsGroup(const jobs::Job& job, const jobs::Group& group,
                  const jobs::Host& host);

// Returns the node's value of the attribute, or an empty string if it has none.
// An empty attribute stands for the node's ID.
absl::string_view NodeProperty(absl::string_view attribute,
                               const jobs::Host& host);

// A distinct_hosts or distinct_property constraint.
struct DistinctLimit {
  std::string attribute;  // Empty for distinct_hosts.
  int limit = 1;
  bool whole_job = false;
};
std::vector<DistinctLimit> DistinctLimitsOf(const jobs::Job& job,
                                            const jobs::Group& group);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_NODE_CONDITIONS_H_
