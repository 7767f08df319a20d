// The names that Nomad's API gives to regions and their servers.

#ifndef JACO_JACO_NET_API_REGION_NAME_H_
#define JACO_JACO_NET_API_REGION_NAME_H_

#include <string>

#include "jaco/net/api/nomad_members.h"
#include "jaco/server/request_gate.h"
#include "jaco/server/service.h"

namespace jaco::net {

// Returns the name of this region, or "global" if the cluster is not a region.
inline std::string ShownRegion(const server::Services& services) {
  const auto* const gate = services.Find<server::RequestGate>();
  return std::string(
      gate == nullptr || gate->region().empty() ? kRegion : gate->region());
}

}  // namespace jaco::net

#endif  // JACO_JACO_NET_API_REGION_NAME_H_
