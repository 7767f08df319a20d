// The fields that show zones and explicit nonvoters in Nomad's routes. A
// cluster without either gets none of them.

#ifndef JACO_JACO_CLUSTER_HTTP_ZONE_JSON_H_
#define JACO_JACO_CLUSTER_HTTP_ZONE_JSON_H_

#include <boost/json.hpp>

#include "jaco/cluster/operator_api.h"

namespace jaco::net {

// Returns `member` with the tags `ap_zone` and `nonvoter` added to its `Tags`.
boost::json::object WithZoneTags(const server::AgentNode& node,
                                 boost::json::object member);

// Returns `reply` with `RedundancyZones` and `ReadReplicas`.
boost::json::object WithZoneHealth(const server::AutopilotHealth& health,
                                   boost::json::object reply);

}  // namespace jaco::net

#endif  // JACO_JACO_CLUSTER_HTTP_ZONE_JSON_H_
