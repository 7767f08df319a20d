#include "jaco/cluster/http/zone_json.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {

boost::json::object WithZoneTags(const server::AgentNode& node,
                                 boost::json::object member) {
  boost::json::object& tags = member["Tags"].as_object();
  if (!node.zone.empty()) tags["ap_zone"] = Text(node.zone);
  if (node.non_voter) tags["nonvoter"] = "1";
  return member;
}

boost::json::object WithZoneHealth(const server::AutopilotHealth& health,
                                   boost::json::object reply) {
  struct Zone {
    boost::json::array servers, voters;
    int healthy = 0;  // Only servers that may vote.
  };
  std::map<std::string, Zone> zones;
  boost::json::array replicas;
  for (const server::ServerHealth& one : health.servers) {
    const boost::json::string id = Text(absl::StrCat(one.id));
    if (one.non_voter) replicas.emplace_back(id);
    if (one.zone.empty()) continue;
    Zone& zone = zones[one.zone];
    zone.servers.emplace_back(id);
    if (one.voter) zone.voters.emplace_back(id);
    if (one.healthy && !one.non_voter) ++zone.healthy;
  }
  boost::json::object by_name;
  for (const auto& [name, zone] : zones) {
    by_name[Json(name)] =
        boost::json::object{{"FailureTolerance", std::max(zone.healthy - 1, 0)},
                            {"Servers", zone.servers},
                            {"Voters", zone.voters}};
  }
  if (!replicas.empty()) reply["ReadReplicas"] = std::move(replicas);
  if (!by_name.empty()) reply["RedundancyZones"] = std::move(by_name);
  return reply;
}

}  // namespace jaco::net
