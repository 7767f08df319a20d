// Changes what a node reports about itself.

#ifndef JACO_JACO_SIM_CLUSTER_JOBS_FACT_CHANGES_H_
#define JACO_JACO_SIM_CLUSTER_JOBS_FACT_CHANGES_H_

#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::sim {

// Gives one random field of `facts` the value that it has in `other`, or does
// that for one attribute. Returns its name, or an empty string if the two do
// not differ. The field is found by reflection, so that no new fact is left
// out.
std::string ChangeOneFact(const jobs::HostFacts& other, jobs::HostFacts& facts,
                          Prng& prng);

// Returns the facts of a node that is reconfigured as `drawn`. Its name,
// addresses and rack may differ from the ones that it started with.
jobs::HostFacts Reconfigured(jobs::HostFacts drawn, Prng& prng);

// Returns true if the row has the facts, apart from those that the agent finds
// out by itself.
bool HasFacts(const jobs::Host& row, jobs::HostFacts facts);

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_JOBS_FACT_CHANGES_H_
