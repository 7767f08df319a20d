#include "jaco/cluster/http/operator_json.h"

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/go_duration.h"
#include "jaco/base/host_port.h"
#include "jaco/base/version.h"
#include "jaco/cluster/http/zone_json.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_members.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

// That of the versions of the protocol that Nomad's clients know of.
constexpr absl::string_view kRaftProtocol = "3";
constexpr absl::string_view kUnknownNode = "(unknown)";

json::string Id(uint64_t id) { return Text(absl::StrCat(id)); }

uint64_t ReadId(ResponseReader& reader, absl::string_view key) {
  uint64_t id = 0;
  // 0 is nobody's.
  return absl::SimpleAtoi(reader.String(key), &id) ? id : 0;
}

std::string InRegion(absl::string_view name, absl::string_view region) {
  return absl::StrCat(name, ".", region);
}

json::object PeerValue(const server::RaftPeer& peer, absl::string_view region) {
  const bool known = !peer.node.empty();
  return {{"Address", Text(peer.address)},
          {"ID", Id(peer.id)},
          {"Leader", peer.leader},
          {"Node", Text(known ? InRegion(peer.node, region) : kUnknownNode)},
          {"RaftProtocol", Text(known ? kRaftProtocol : "unknown")},
          {"Voter", peer.voter}};
}

absl::Status ReadDuration(const json::object& object, absl::string_view key,
                          absl::Duration* out) {
  const json::value* value = object.if_contains(Json(key));
  if (value == nullptr) return absl::OkStatus();
  if (value->is_int64()) {
    *out = absl::Nanoseconds(value->get_int64());
    return absl::OkStatus();
  }
  if (value->is_string()) {
    const auto duration = ParseGoDuration(View(value->get_string()));
    if (!duration.ok()) return FieldError(key, duration.status().message());
    *out = *duration;
    return absl::OkStatus();
  }
  return FieldError(
      key, absl::StrCat("\"", key, "\" must be a duration, such as \"200ms\""));
}

// Nomad's Enterprise has them: who asks for one is to know that it is not
// there.
absl::Status RefuseFlag(const json::object& object, absl::string_view key) {
  bool wanted = false;
  absl::Status status = ReadBool(object, key, &wanted);
  if (status.ok() && wanted) {
    status = FieldError(key, absl::StrCat("\"", key, "\" is not supported"));
  }
  return status;
}

absl::Duration ReadDuration(ResponseReader& reader, absl::string_view key) {
  return ParseGoDuration(reader.String(key)).value_or(absl::ZeroDuration());
}

json::object HealthValue(const server::ServerHealth& server,
                         absl::string_view region) {
  json::object value = {
      {"Address", Text(server.address)},
      {"Healthy", server.healthy},
      {"ID", Id(server.id)},
      {"LastContact", Text(GoDuration(server.last_contact))},
      {"LastIndex", server.last_index},
      {"LastTerm", server.last_term},
      {"Leader", server.leader},
      {"Name", Text(server.name.empty() ? std::string(kUnknownNode)
                                        : InRegion(server.name, region))},
      {"SerfStatus", server.alive ? "alive" : "failed"},
      {"StableSince", TimeText(server.stable_since)},
      {"Version", Text(server.version)},
      {"Voter", server.voter}};
  // Nomad has no such field.
  if (!server.conflict.empty()) value["Conflict"] = Text(server.conflict);
  return value;
}

json::object MemberValue(const server::AgentNode& node,
                         absl::string_view region) {
  const auto at = ParseHostPort(node.address);
  const std::string host = at.ok() ? at->host : "";
  const uint16_t port = at.ok() ? at->port : 0;
  return {{"Addr", Text(host)},
          {"Name", Text(InRegion(node.name, region))},
          {"Port", port},
          {"Status", Text(SerfStatus(node.status, node.down))},
          {"Tags", json::object{{"build", Text(node.version)},
                                {"dc", Text(kDatacenter)},
                                {"id", Id(node.id)},
                                {"port", Text(absl::StrCat(port))},
                                {"raft_vsn", Text(kRaftProtocol)},
                                {"region", Text(region)},
                                {"role", "nomad"},
                                {"rpc_addr", Text(host)}}}};
}

json::object RaftStats(const server::AgentInfo& info) {
  const auto number = [](uint64_t value) { return Id(value); };
  const size_t members = info.configuration.peers.size();
  return {{"applied_index", number(info.applied_index)},
          {"commit_index", number(info.commit_index)},
          {"last_log_index", number(info.last_index)},
          {"last_log_term", number(info.last_term)},
          {"last_snapshot_index", number(info.snapshot_index)},
          {"last_snapshot_term", number(info.snapshot_term)},
          {"latest_configuration_index", number(info.configuration.index)},
          {"num_peers", number(members > 0 ? members - 1 : 0)},
          {"protocol_version", Text(kRaftProtocol)},
          {"state", Text(info.role)},
          {"term", number(info.term)}};
}

}  // namespace

std::string EncodeRaftConfiguration(const server::RaftPeers& peers,
                                    absl::string_view region) {
  json::array servers;
  for (const server::RaftPeer& peer : peers.peers) {
    servers.push_back(PeerValue(peer, region));
  }
  return json::serialize(
      json::object{{"Index", peers.index}, {"Servers", std::move(servers)}});
}

absl::StatusOr<server::RaftPeers> DecodeRaftConfiguration(
    absl::string_view body) {
  return DecodeResponse<server::RaftPeers>(body, [](ResponseReader& reader) {
    server::RaftPeers peers;
    peers.index = reader.Number("Index");
    reader.Objects("Servers", [&](ResponseReader& server) {
      peers.peers.push_back({.id = ReadId(server, "ID"),
                             .node = server.String("Node"),
                             .address = server.String("Address"),
                             .leader = server.Bool("Leader"),
                             .voter = server.Bool("Voter")});
    });
    return peers;
  });
}

std::string EncodeTransfer(const server::TransferResponse& response) {
  const auto end = [](const server::RaftPeer& peer) {
    return json::object{{"Address", Text(peer.address)}, {"ID", Id(peer.id)}};
  };
  return json::serialize(json::object{{"Err", nullptr},
                                      {"From", end(response.from)},
                                      {"Noop", response.noop},
                                      {"To", end(response.to)}});
}

std::string EncodeAutopilot(const server::AutopilotSettings& settings) {
  // In Nomad's order, which is not that of the alphabet here.
  return json::serialize(
      json::object{{"LastContactThreshold",
                    Text(GoDuration(settings.last_contact_threshold))},
                   {"ServerStabilizationTime",
                    Text(GoDuration(settings.server_stabilization_time))},
                   {"CleanupDeadServers", settings.cleanup_dead_servers},
                   {"MaxTrailingLogs", settings.max_trailing_logs},
                   {"MinQuorum", settings.min_quorum},
                   {"EnableRedundancyZones", false},
                   {"DisableUpgradeMigration", false},
                   {"EnableCustomUpgrades", false},
                   {"CreateIndex", settings.create_index},
                   {"ModifyIndex", settings.modify_index}});
}

namespace {

// As Go reads JSON: the case of keys does not matter, and fields that are null
// or not known, such as those of Consul, are ignored.
json::object AutopilotFields(const json::object& object) {
  json::object known;
  for (const absl::string_view name :
       {"CleanupDeadServers", "LastContactThreshold", "MaxTrailingLogs",
        "ServerStabilizationTime", "MinQuorum", "EnableRedundancyZones",
        "DisableUpgradeMigration", "EnableCustomUpgrades", "CreateIndex",
        "ModifyIndex"}) {
    for (const auto& field : object) {
      if (absl::EqualsIgnoreCase(View(field.key()), name) &&
          !field.value().is_null()) {
        known[Json(name)] = field.value();
      }
    }
  }
  return known;
}

}  // namespace

absl::StatusOr<server::AutopilotSettings> DecodeAutopilot(
    absl::string_view body) {
  if (body.empty()) {
    return MakeError(ErrorCode::kValidationFailed, "Request body is empty");
  }
  const auto parsed = ParseObject(body);
  if (!parsed.ok()) return parsed.status();
  const json::object known = AutopilotFields(*parsed);
  absl::Status status;
  server::AutopilotSettings settings;
  status.Update(
      ReadBool(known, "CleanupDeadServers", &settings.cleanup_dead_servers));
  status.Update(ReadDuration(known, "LastContactThreshold",
                             &settings.last_contact_threshold));
  status.Update(
      ReadNumber(known, "MaxTrailingLogs", &settings.max_trailing_logs));
  status.Update(ReadDuration(known, "ServerStabilizationTime",
                             &settings.server_stabilization_time));
  status.Update(ReadNumber(known, "MinQuorum", &settings.min_quorum));
  status.Update(RefuseFlag(known, "EnableRedundancyZones"));
  status.Update(RefuseFlag(known, "DisableUpgradeMigration"));
  status.Update(RefuseFlag(known, "EnableCustomUpgrades"));
  status.Update(ReadNumber(known, "CreateIndex", &settings.create_index));
  status.Update(ReadNumber(known, "ModifyIndex", &settings.modify_index));
  if (!status.ok()) return status;
  return settings;
}

std::string EncodeAutopilotHealth(const server::AutopilotHealth& health,
                                  absl::string_view region) {
  json::array voters;
  json::array servers;
  for (const server::ServerHealth& server : health.servers) {
    if (server.voter) voters.push_back(Id(server.id));
    servers.push_back(HealthValue(server, region));
  }
  return json::serialize(
      WithZoneHealth(health, {{"FailureTolerance", health.failure_tolerance},
                              {"Healthy", health.healthy},
                              {"Leader", Id(health.leader)},
                              {"Servers", std::move(servers)},
                              {"Voters", std::move(voters)}}));
}

absl::StatusOr<server::AutopilotHealth> DecodeAutopilotHealth(
    absl::string_view body) {
  return DecodeResponse<server::AutopilotHealth>(
      body, [](ResponseReader& reader) {
        server::AutopilotHealth health;
        health.healthy = reader.Bool("Healthy");
        health.failure_tolerance = reader.Number("FailureTolerance");
        health.leader = ReadId(reader, "Leader");
        reader.Objects("Servers", [&](ResponseReader& server) {
          health.servers.push_back(
              {.id = ReadId(server, "ID"),
               .name = server.String("Name"),
               .address = server.String("Address"),
               .version = server.String("Version"),
               .alive = server.String("SerfStatus") == "alive",
               .leader = server.Bool("Leader"),
               .voter = server.Bool("Voter"),
               .healthy = server.Bool("Healthy"),
               .last_contact = ReadDuration(server, "LastContact"),
               .last_term = server.Number("LastTerm"),
               .last_index = server.Number("LastIndex"),
               .stable_since = server.Time("StableSince"),
               .conflict = server.MaybeString("Conflict")});
        });
        return health;
      });
}

std::string EncodeStatusLeader(const server::AgentInfo& info) {
  return json::serialize(json::value(Text(info.leader_address)));
}

std::string EncodeStatusPeers(const server::AgentInfo& info) {
  json::array addresses;
  for (const server::RaftPeer& peer : info.configuration.peers) {
    addresses.push_back(Text(peer.address));
  }
  return json::serialize(addresses);
}

std::string EncodeAgentMembers(const server::AgentInfo& info,
                               absl::string_view region,
                               const std::vector<RegionMember>& others) {
  json::array members;
  for (const server::AgentNode& node : info.nodes) {
    members.push_back(WithZoneTags(node, MemberValue(node, region)));
  }
  json::array leaders;
  for (const RegionMember& other : others) {
    members.push_back(MemberValue(other.node, other.region));
    if (other.leader)
      leaders.push_back(Text(InRegion(other.node.name, other.region)));
  }
  json::object result = {{"Members", std::move(members)},
                         {"ServerDC", Text(kDatacenter)},
                         {"ServerName", Text(info.self.name)},
                         {"ServerRegion", Text(region)}};
  // Nomad has no such field.
  if (!others.empty()) result["OtherLeaders"] = std::move(leaders);
  return json::serialize(result);
}

std::string EncodeAgentSelf(const server::AgentInfo& info,
                            absl::string_view host_id, absl::string_view region,
                            size_t known_regions) {
  const bool leads = info.leader != 0 && info.leader == info.self.id;
  json::object stats = {
      {"nomad", json::object{{"known_regions", absl::StrCat(known_regions)},
                             {"leader", leads ? "true" : "false"},
                             {"leader_addr", Text(info.leader_address)},
                             {"server", "true"}}},
      {"raft", RaftStats(info)}};
  if (!host_id.empty()) {
    stats["client"].emplace_object()["node_id"] = Text(host_id);
  }
  return json::serialize(json::object{
      {"config",
       json::object{
           {"Datacenter", Text(kDatacenter)},
           {"NodeName", Text(info.self.name)},
           {"Region", Text(region)},
           {"Server", json::object{{"Enabled", true}}},
           // Hints would add links to the output of Nomad's CLI.
           {"UI", json::object{{"Enabled", true}, {"ShowCLIHints", false}}},
           {"Version", json::object{{"Version", Text(kVersion)}}}}},
      {"member", WithZoneTags(info.self, MemberValue(info.self, region))},
      {"stats", std::move(stats)}});
}

std::string EncodeAgentHealth(absl::string_view type, bool ok,
                              absl::string_view message) {
  json::object health;
  health[Json(type)] = json::object{{"message", Text(message)}, {"ok", ok}};
  return json::serialize(health);
}

std::string EncodeRegions(const std::vector<std::string>& names) {
  return json::serialize(json::array(names.begin(), names.end()));
}

absl::StatusOr<server::RetireAuthoritiesRequest> DecodeRetireAuthorities(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = CheckKeys(*object, {"force"});
  server::RetireAuthoritiesRequest request;
  status.Update(ReadBool(*object, "force", &request.force));
  if (!status.ok()) return status;
  return request;
}

std::string EncodeRetireAuthorities(
    const server::RetireAuthoritiesRequest& request) {
  return json::serialize(json::object{{"force", request.force}});
}

std::string EncodeAuthorities(const server::AuthoritiesResponse& response) {
  return json::serialize(
      json::object{{"fingerprint", Text(response.fingerprint)},
                   {"trusted", response.trusted}});
}

absl::StatusOr<server::AuthoritiesResponse> DecodeAuthorities(
    absl::string_view body) {
  return DecodeResponse<server::AuthoritiesResponse>(
      body, [](ResponseReader& reader) -> server::AuthoritiesResponse {
        return {reader.String("fingerprint"), reader.Number("trusted")};
      });
}

}  // namespace jaco::net
