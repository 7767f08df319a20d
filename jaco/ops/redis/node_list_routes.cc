#include "jaco/ops/redis/node_list_routes.h"

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <string>
#include <utility>

#include "jaco/cluster/cluster_api.h"
#include "jaco/jobs/http/host_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/server_host.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/ops/redis/bootstrap_json.h"
#include "jaco/ops/redis/redis_paths.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

// Encodes the cluster members in Redis Enterprise's format. For a member that
// has an agent, the entry starts with the fields of Nomad's node list entry.
std::string EncodeMembersWithHosts(const server::StatusResponse& status,
                                   const jobs::JobTables& tables) {
  const jobs::http::ServerHosts hosts = jobs::http::HostsOfServers(tables);
  json::array members = json::parse(EncodeNodes(status)).as_array();
  for (json::value& value : members) {
    json::object& member = value.as_object();
    const auto host = hosts.find(View(member["hostname"].as_string()));
    if (host == hosts.end()) continue;
    // Go's JSON decoder matches field names case-insensitively and keeps the
    // last match. Put the fields that earlier releases returned last, so that
    // existing clients still read the same values.
    json::object both =
        json::parse(jobs::http::EncodeHostStub(*host->second, {})).as_object();
    for (const auto& entry : member) both.insert(entry);
    member = std::move(both);
  }
  return json::serialize(members);
}

bool IsNomads(const RouteCall& call) {
  constexpr const char* kParameters[] = {
      "filter", "index",  "namespace", "next_token", "os",    "per_page",
      "prefix", "region", "resources", "reverse",    "stale", "wait"};
  return call.answer.asker().of_nomad ||
         std::any_of(std::begin(kParameters), std::end(kParameters),
                     [&call](const char* name) {
                       return call.query.First(name).has_value();
                     });
}

void ListMembers(RouteCall call) {
  const server::StatusResponse status = call.Get<server::ClusterApi>().Status();
  const auto* const jobs = call.services().Find<jobs::Jobs>();
  call.answer.Send(
      {.body = jobs == nullptr || status.nodes.empty()
                   ? EncodeNodes(status)
                   : EncodeMembersWithHosts(status, jobs->tables())});
}

void ListMembersOrHosts(RouteCall call) {
  if (!IsNomads(call)) return ListMembers(std::move(call));
  call.answer.SetErrorFamily(&kJobPaths);
  absl::Status status = kJobPaths.check(call.query);
  call.stale = FlagOf(call, "stale", &status);
  if (!status.ok()) return call.answer.Fail(status);
  jobs::http::ListHosts(std::move(call));
}

// An invalid token always gets the error format of Redis Enterprise's route,
// even if the client is Nomad's.
constexpr Route kNodeListRoutes[] = {
    {"GET",
     "/v1/nodes",
     Access::kReadHosts,
     ReadFrom::kThisServer,
     ListMembersOrHosts,
     {.waits = true}},
};

}  // namespace

RouteList NodeListRoutes() { return {&kRedisPaths, kNodeListRoutes}; }

}  // namespace jaco::net
