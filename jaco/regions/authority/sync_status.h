// Which region is authoritative for a server, and the state of the copy.

#ifndef JACO_JACO_REGIONS_AUTHORITY_SYNC_STATUS_H_
#define JACO_JACO_REGIONS_AUTHORITY_SYNC_STATUS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/regions/region_monitor.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Returns the region that the cluster should follow if this server leads it, or
// an empty string. A server without `authoritative_region` keeps what the
// cluster has, until the cluster leaves its federation.
absl::string_view WantedAuthority(const server::NodeHandle& node);

// Returns the region to which this server sends the writes that are copied, or
// an empty string if it serves them itself. That needs both the server's
// setting and the cluster's state to name no other region.
absl::string_view RemoteAuthority(const server::NodeHandle& node);

enum class SyncState {
  kAuthoritative,  // The region follows no other.
  kWaiting,        // It is not known yet how the regions compare.
  kFailing,        // The last attempt to copy has failed.
  kHeld,           // Changes wait for the operator.
  kLagging,        // The authority has changes that are not stored here.
  kPartial,        // Some changes cannot be made.
  kInSync,
};
// Returns the name of `state`, such as "in_sync".
absl::string_view SyncStateName(SyncState state);

struct SyncStatus {
  SyncState state = SyncState::kAuthoritative;
  std::string authority;  // Empty if the region follows no other.
  std::string reason;     // Empty if the copy is partial or in sync.
};

// Returns the status according to this server's state, and to what it has heard
// from the authority itself. The state alone is not enough, because a region
// that cannot write cannot record that either.
SyncStatus SyncStatusOf(const server::NodeHandle& node,
                        const RegionMonitor& monitor);

// A region that follows this one, as this server last heard of it.
struct FollowerStatus {
  std::string region;
  // The SyncStateName that it has reported, or "unreachable". It is "waiting"
  // instead of "in_sync" until the region has confirmed the latest change.
  std::string state;
  std::string reason;
  bool is_problem = false;  // It needs more than a moment to catch up.
};

// Returns none unless this region is authoritative. A region that has not
// responded since this server started may be a follower, and is listed too.
std::vector<FollowerStatus> FollowersOf(const RegionMonitor& monitor);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_SYNC_STATUS_H_
