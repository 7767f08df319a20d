// Which region is authoritative for a server, and the state of the copy.

#ifndef JACO_JACO_REGIONS_AUTHORITY_SYNC_STATUS_H_
#define JACO_JACO_REGIONS_AUTHORITY_SYNC_STATUS_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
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
  kWaiting,        // The leader has not compared the regions yet.
  kFailing,        // The last attempt to copy has failed.
  kHeld,           // Changes wait for the operator.
  kPartial,        // Some changes cannot be made.
  kInSync,
};
// Returns the name of `state`, such as "in_sync".
absl::string_view SyncStateName(SyncState state);

struct SyncStatus {
  SyncState state = SyncState::kAuthoritative;
  std::string authority;  // Empty if the region follows no other.
  std::string reason;     // Why the copy is waiting, failing or held.
  size_t suspended_tokens = 0;
};

// Returns the status according to this server's state.
SyncStatus SyncStatusOf(const server::NodeHandle& node);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_SYNC_STATUS_H_
