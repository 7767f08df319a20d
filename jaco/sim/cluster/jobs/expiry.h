// Checks that nothing that is in use expires while there are no faults.

#ifndef JACO_JACO_SIM_CLUSTER_JOBS_EXPIRY_H_
#define JACO_JACO_SIM_CLUSTER_JOBS_EXPIRY_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// A token, lease or certificate that a task or a node is using.
struct Credential {
  std::string name;  // For example "the Vault token of task t1 of ID".
  absl::Time expiry;
};
using Credentials = std::vector<Credential>;

// Whatever is issued or renewed during the faults lasts at most this long.
inline constexpr Duration kCredentialLifetimeMax = Seconds(18);

// Returns the time that a correct wall clock shows.
absl::Time TrueWallTime(const World& world);

// Lets the world recover from the faults, and then runs it for 45 s more.
// Reports expired_in_use if one of `in_use` expires during those. Returns false
// if the run must end.
bool OutliveCredentials(Runner& runner, World& world,
                        absl::FunctionRef<Credentials()> in_use);

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_JOBS_EXPIRY_H_
