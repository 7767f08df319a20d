// Compares a following region with its authoritative region, and decides which
// changes are made now and which wait for the operator.

#ifndef JACO_JACO_REGIONS_AUTHORITY_COPY_PLAN_H_
#define JACO_JACO_REGIONS_AUTHORITY_COPY_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/mirror.h"

namespace jaco::regions {

// The limits of one command, and of what one call offers.
inline constexpr int kCopyStepsMax = 128;
inline constexpr size_t kCopyBytesMax = size_t{512} << 10;
inline constexpr int kMergeRowsMax = 1'000;
// The limit of each list in a report.
inline constexpr int kListedDifferencesMax = 1'000;

struct CopyPlan {
  // To be applied in this order. The rows must then be compared again, until a
  // plan has no commands.
  std::vector<AuthorityChange> commands;
  AuthorityChange::Merge offer;  // what the authoritative region lacks
  // The keys that must be compared next time even if they do not change.
  std::set<std::string> open;
};

// Compares the rows with `keys`, in work linear in their number. All others
// must have been equal in an earlier plan, and unchanged since.
//
// `mirror` must come from a request that was sent after the last change of the
// state's version, other than by the commands of plans from the same response,
// and after the last change of the region's key.
CopyPlan PlanCopy(const fsm::ClusterState& state, const Mirror& mirror,
                  const std::set<std::string>& keys, int64_t now_unix_ms);

// Returns all keys that either region has.
std::set<std::string> AllKeysOf(const fsm::ClusterState& state,
                                const Mirror& mirror);

// Returns validation_failed, saying by what, if the namespace or pool is in
// use.
absl::Status CheckNotInUse(const fsm::ClusterState& state,
                           const UsageRequest& usage);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_COPY_PLAN_H_
