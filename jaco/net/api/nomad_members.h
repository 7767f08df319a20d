// How jaco's servers appear as members of a Nomad cluster.

#ifndef JACO_NET_API_NOMAD_MEMBERS_H_
#define JACO_NET_API_NOMAD_MEMBERS_H_

#include "absl/strings/string_view.h"

namespace jaco::net {

// The region of a cluster that has no `region` setting.
inline constexpr absl::string_view kRegion = "global";
// Nomad's whole error text for a region that is unknown or cannot be reached.
inline constexpr absl::string_view kNoPathToRegion = "No path to region";
inline constexpr absl::string_view kDatacenter = "dc1";

// Returns the status that Nomad's gossip protocol would report for a server
// with `node_status` ("READY", ...). `down` is true if it is unreachable.
inline absl::string_view SerfStatus(absl::string_view node_status, bool down) {
  if (down) return "failed";
  if (node_status == "LEAVING") return "leaving";
  return node_status == "READY" || node_status == "JOINING" ? "alive"
                                                            : "failed";
}

}  // namespace jaco::net

#endif  // JACO_NET_API_NOMAD_MEMBERS_H_
