#include "jaco/sim/cluster/api/calls/cluster_reads.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

const fsm::Node* NodeWithId(const View& view, uint64_t id) {
  for (const fsm::Node* node : view.state.All<fsm::Node>()) {
    if (node->id() == id) return node;
  }
  return nullptr;
}

// Returns kAny if the server has no row for the node.
std::string NodeName(const View& view, uint64_t id, const char* suffix = "") {
  if (id == 0) return "";
  const fsm::Node* const node = NodeWithId(view, id);
  return node == nullptr ? kAny : node->name() + suffix;
}

std::vector<const fsm::Node*> NodesByName(const View& view) {
  auto nodes = view.state.All<fsm::Node>();
  std::ranges::stable_sort(nodes, {}, &fsm::Node::name);
  return nodes;
}

std::string PeerAddress(const ServerSample& server, uint64_t id) {
  if (!server.members.Contains(raft::NodeId(id))) return "";
  for (const auto& [member, address] : server.members.addresses) {
    if (member.value() == id) return address;
  }
  return "";
}

Expected ClusterStatus(const View& view) {
  const ServerSample& server = view.exchange.before;
  json::array nodes;
  for (const fsm::Node* node : NodesByName(view)) {
    json::object pattern{{"hostname", node->name()},
                         {"address", node->address()},
                         {"feature_level", node->feature_level()}};
    const raft::NodeId id(node->id());
    if (server.leader == server.id && server.members.Contains(id)) {
      pattern["suffrage"] = server.members.IsVoter(id) ? "voter" : "nonvoter";
    }
    nodes.push_back(std::move(pattern));
  }
  return {200, json::object{{"initialized", true},
                            {"lifecycle", "member"},
                            {"leader", NodeName(view, server.leader)},
                            {"raft_term", server.term},
                            {"nodes", std::move(nodes)}}};
}

Expected AgentMembers(const View& view) {
  json::array members;
  for (const fsm::Node* node : NodesByName(view)) {
    members.push_back(json::object{
        {"Name", node->name() + ".global"},
        {"Addr", node->address().substr(0, node->address().rfind(':'))},
        {"Tags", json::object{{"id", absl::StrCat(node->id())}}}});
  }
  return {200, json::object{
                   {"Members", std::move(members)},
                   {"ServerName", NodeName(view, view.exchange.before.id)}}};
}

Expected AgentSelf(const View& view) {
  const ServerSample& server = view.exchange.before;
  const json::object stats{
      {"raft", json::object{{"term", absl::StrCat(server.term)}}},
      {"nomad",
       json::object{{"leader", server.leader == server.id ? "true" : "false"},
                    {"leader_addr", PeerAddress(server, server.leader)}}}};
  return {200,
          json::object{
              {"stats", stats},
              {"member",
               json::object{{"Name", NodeName(view, server.id, ".global")}}}}};
}

Expected AgentHealth(const View& view) {
  const ServerSample& server = view.exchange.before;
  const bool ok = !PeerAddress(server, server.leader).empty();
  return {ok ? 200 : 500, json::object{{"server", json::object{{"ok", ok}}}}};
}

Expected StatusLeader(const View& view) {
  const ServerSample& server = view.exchange.before;
  return {server.leader == 0 ? 500 : 200,
          json::string(PeerAddress(server, server.leader))};
}

Expected StatusPeers(const View& view) {
  const ServerSample& server = view.exchange.before;
  json::array peers;
  for (const raft::NodeId id : server.members.Members()) {
    peers.emplace_back(PeerAddress(server, id.value()));
  }
  return {200, std::move(peers)};
}

Expected RaftConfiguration(const View& view) {
  const ServerSample& server = view.exchange.before;
  json::array peers;
  for (const raft::NodeId id : server.members.Members()) {
    peers.push_back(
        json::object{{"ID", absl::StrCat(id.value())},
                     {"Node", NodeName(view, id.value(), ".global")},
                     {"Address", PeerAddress(server, id.value())},
                     {"Leader", id.value() == server.leader},
                     {"Voter", server.members.IsVoter(id)}});
  }
  return {200, json::object{{"Servers", std::move(peers)}}};
}

// The leader rates each server. The summary must follow from those ratings.
Expected AutopilotHealth(const View& view) {
  const json::array* const servers =
      Field(view.exchange.body, "Servers").if_array();
  if (servers == nullptr) return {.problem = "the servers are missing"};
  json::array voters;
  bool all_healthy = true;
  size_t healthy_voters = 0;
  for (const json::value& server : *servers) {
    const bool healthy = Field(server, "Healthy") == json::value(true);
    all_healthy &= healthy;
    if (Field(server, "Voter") != json::value(true)) continue;
    voters.push_back(Field(server, "ID"));
    if (healthy) ++healthy_voters;
  }
  const size_t quorum = voters.size() / 2 + 1;
  return {all_healthy ? 200 : 429,
          json::object{
              {"Healthy", all_healthy},
              {"Voters", voters},
              {"FailureTolerance", std::max(healthy_voters, quorum) - quorum}}};
}

Expected AutopilotConfiguration(const View& view) {
  const auto* const config = view.state.Find<fsm::AutopilotConfig>("");
  if (config == nullptr) return {200, json::object{{"MinQuorum", 0}}};
  return {200,
          json::object{{"CleanupDeadServers", config->cleanup_dead_servers()},
                       {"MaxTrailingLogs", config->max_trailing_logs()},
                       {"MinQuorum", config->min_quorum()},
                       {"ModifyIndex", config->modify_index()}}};
}

Expected Overview(const View& view) {
  const ServerSample& server = view.exchange.before;
  return {200,
          json::object{{"lifecycle", "member"},
                       {"raft_term", server.term},
                       {"variables", view.state.All<fsm::Variable>().size()},
                       {"jobs", view.state.All<jobs::JobRecord>().size()},
                       {"hosts", view.state.All<jobs::Host>().size()}}};
}

}  // namespace

CallPlan DrawClusterRead(bool with_sizes, Prng& prng) {
  constexpr std::pair<absl::string_view, Expected (*)(const View&)> kReads[] = {
      {"GET /v1/cluster/status", ClusterStatus},
      {"GET /v1/agent/members", AgentMembers},
      {"GET /v1/agent/self", AgentSelf},
      {"GET /v1/agent/health", AgentHealth},
      {"GET /v1/status/leader", StatusLeader},
      {"GET /v1/status/peers", StatusPeers},
      {"GET /v1/operator/raft/configuration", RaftConfiguration},
      {"GET /v1/operator/autopilot/health", AutopilotHealth},
      {"GET /v1/operator/autopilot/configuration", AutopilotConfiguration},
      {"GET /v1/cluster/overview", Overview}};
  const auto& [route, model] =
      kReads[prng.Below(std::size(kReads) - (with_sizes ? 0 : 1))];
  CallPlan plan(route);
  plan.invariant = "api_status";
  plan.shows_raft = true;
  plan.model = model;
  if (absl::EndsWith(route, "/configuration")) {
    plan.SetStale(prng.Chance(1, 2), prng);
  }
  return plan;
}

}  // namespace jaco::sim::api
