#include "jaco/cluster/http/cluster_json.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {

namespace {

namespace json = boost::json;

json::value NodeValue(const server::NodeStatus& node) {
  json::value down_for;  // null
  if (node.down_for) down_for = absl::ToInt64Seconds(*node.down_for);
  json::object value{
      {"hostname", Text(node.hostname)},
      {"address", Text(node.address)},
      {"status", Text(absl::AsciiStrToLower(node.status))},
      {"suffrage",
       Text(node.suffrage == "?" ? "unknown"
                                 : absl::AsciiStrToLower(node.suffrage))},
      {"version", Text(node.version)},
      {"feature_level", node.feature_level},
      {"down_for_seconds", std::move(down_for)}};
  if (!node.zone.empty()) value["zone"] = Text(node.zone);
  if (node.non_voter) value["non_voting_server"] = true;
  return value;
}

server::NodeStatus ReadNode(ResponseReader& reader) {
  server::NodeStatus node;
  node.hostname = reader.String("hostname");
  node.address = reader.String("address");
  node.status = absl::AsciiStrToUpper(reader.String("status"));
  node.suffrage = absl::AsciiStrToUpper(reader.String("suffrage"));
  if (node.suffrage == "UNKNOWN") node.suffrage = "?";
  node.version = reader.String("version");
  node.feature_level = static_cast<uint32_t>(reader.Number("feature_level"));
  const auto down_for = reader.MaybeNumber("down_for_seconds");
  if (down_for) node.down_for = absl::Seconds(*down_for);
  node.zone = reader.MaybeString("zone");
  node.non_voter =
      reader.Has("non_voting_server") && reader.Bool("non_voting_server");
  return node;
}

server::Lifecycle LifecycleFromName(absl::string_view name) {
  for (const auto lifecycle :
       {server::Lifecycle::kStarting, server::Lifecycle::kUninitialized,
        server::Lifecycle::kCreating, server::Lifecycle::kJoining,
        server::Lifecycle::kRecovering, server::Lifecycle::kMember,
        server::Lifecycle::kRemoved}) {
    if (server::LifecycleName(lifecycle) == name) return lifecycle;
  }
  return server::Lifecycle::kFailed;
}

}  // namespace

absl::StatusOr<server::InitRequest> DecodeInitRequest(absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = CheckKeys(*object, {"name"});
  server::InitRequest request;
  status.Update(ReadString(*object, "name", &request.cluster_name));
  if (!status.ok()) return status;
  return request;
}

absl::StatusOr<server::IssueJoinTokenRequest> DecodeIssueJoinTokenRequest(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = CheckKeys(*object, {"node_name"});
  server::IssueJoinTokenRequest request;
  status.Update(ReadString(*object, "node_name", &request.node_name));
  if (!status.ok()) return status;
  return request;
}

absl::StatusOr<server::JoinRequest> DecodeJoinRequest(absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = CheckKeys(*object, {"peer", "join_token"});
  server::JoinRequest request;
  status.Update(ReadString(*object, "peer", &request.peer));
  status.Update(ReadString(*object, "join_token", &request.join_token));
  if (!status.ok()) return status;
  if (request.peer.empty()) return FieldError("peer", "\"peer\" is missing");
  return request;
}

absl::StatusOr<server::AdmitRequest> DecodeAdmitRequest(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = CheckKeys(
      *object, {"node_id", "node_name", "address", "certificate_request",
                "version", "feature_level", "zone", "non_voter", "region"});
  server::AdmitRequest request;
  // The id is a string, because some JSON parsers cannot read 64-bit integers.
  std::string id;
  status.Update(ReadString(*object, "node_id", &id));
  status.Update(ReadString(*object, "node_name", &request.node_name));
  status.Update(ReadString(*object, "address", &request.address));
  status.Update(
      ReadString(*object, "certificate_request", &request.certificate_request));
  uint64_t level = 0;
  status.Update(ReadString(*object, "version", &request.version));
  status.Update(ReadNumber(*object, "feature_level", &level));
  status.Update(ReadString(*object, "zone", &request.zone));
  status.Update(ReadString(*object, "region", &request.region));
  status.Update(ReadBool(*object, "non_voter", &request.non_voter));
  request.feature_level =
      static_cast<uint32_t>(std::min<uint64_t>(level, UINT32_MAX));
  if (!status.ok()) return status;
  if (!absl::SimpleAtoi(id, &request.node_id) || request.node_id == 0) {
    return FieldError("node_id", "\"node_id\" must be a positive number");
  }
  return request;
}

absl::StatusOr<server::RemoveNodeRequest> DecodeRemoveNodeRequest(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = CheckKeys(*object, {"hostname", "force"});
  server::RemoveNodeRequest request;
  status.Update(ReadString(*object, "hostname", &request.node_name));
  status.Update(ReadBool(*object, "force", &request.force));
  if (!status.ok()) return status;
  if (request.node_name.empty()) {
    return FieldError("hostname", "\"hostname\" is missing or empty");
  }
  return request;
}

std::string EncodeRemoveNodeRequest(const server::RemoveNodeRequest& request) {
  return json::serialize(json::object{{"hostname", Text(request.node_name)},
                                      {"force", request.force}});
}

std::string EncodeIssueJoinTokenRequest(
    const server::IssueJoinTokenRequest& request) {
  return json::serialize(json::object{{"node_name", Text(request.node_name)}});
}

std::string EncodeJoinRequest(const server::JoinRequest& request) {
  return json::serialize(json::object{
      {"peer", Text(request.peer)}, {"join_token", Text(request.join_token)}});
}

std::string EncodeAdmitRequest(const server::AdmitRequest& request) {
  json::object object{
      {"node_id", absl::StrCat(request.node_id)},
      {"node_name", Text(request.node_name)},
      {"address", Text(request.address)},
      {"certificate_request", Text(request.certificate_request)},
      {"version", Text(request.version)},
      {"feature_level", request.feature_level}};
  if (!request.zone.empty()) object["zone"] = Text(request.zone);
  if (request.non_voter) object["non_voter"] = true;
  if (!request.region.empty()) object["region"] = Text(request.region);
  return json::serialize(object);
}

std::string EncodeInitRequest(const server::InitRequest& request) {
  return json::serialize(json::object{{"name", Text(request.cluster_name)}});
}

std::string EncodeInitResponse(const server::InitResponse& response) {
  return json::serialize(
      json::object{{"cluster_id", Text(response.cluster_id)},
                   {"operator_token", Text(response.operator_token)}});
}

std::string EncodeStatusResponse(const server::StatusResponse& response) {
  json::array nodes;
  for (const server::NodeStatus& node : response.nodes) {
    nodes.push_back(NodeValue(node));
  }
  json::array conflicts;
  for (const std::string& conflict : response.conflicts) {
    conflicts.push_back(json::object{{"message", Text(conflict)}});
  }
  // The documented fields come first.
  return json::serialize(json::object{
      {"initialized", response.initialized},
      {"leader", Text(response.leader)},
      {"raft_index", response.raft_index},
      {"nodes", std::move(nodes)},
      {"lifecycle", Text(server::LifecycleName(response.lifecycle))},
      {"node_name", Text(response.node_name)},
      {"cluster_id", Text(response.cluster_id)},
      {"cluster_name", Text(response.cluster_name)},
      {"raft_term", response.raft_term},
      {"repair", Text(response.repair)},
      {"bootstrap", Text(response.bootstrap)},
      {"joining", Text(response.joining)},
      {"authority_end", Text(response.authority_end)},
      {"certificate", Text(response.certificate)},
      {"feature_level", response.feature_level},
      {"as_of_index", response.as_of_index},
      {"leaderless", Text(response.leaderless)},
      {"conflicts", std::move(conflicts)}});
}

std::string EncodeIssueJoinTokenResponse(
    const server::IssueJoinTokenResponse& response) {
  return json::serialize(
      json::object{{"join_token", Text(response.join_token)},
                   {"expires_at", TimeText(response.expires_at)},
                   {"ca_cert", Text(response.ca_cert)},
                   {"peer", Text(response.peer)}});
}

std::string EncodeJoinResponse(const server::JoinResponse& response) {
  return json::serialize(
      json::object{{"cluster_id", Text(response.cluster_id)}});
}

std::string EncodeAdmitResponse(const server::AdmitResponse& response) {
  return json::serialize(
      json::object{{"cluster_id", Text(response.cluster_id)},
                   {"certificates", Text(response.certificates)},
                   {"bundle", Text(response.bundle)},
                   {"keyring", absl::Base64Escape(response.keyring)}});
}

std::string EncodeRemoveNodeResponse(
    const server::RemoveNodeResponse& response) {
  return json::serialize(json::object{{"index", response.index}});
}

std::string EncodeJoinServersResponse(
    const server::JoinServersResponse& response) {
  return json::serialize(json::object{{"error", Text(response.error)},
                                      {"num_joined", response.num_joined}});
}

absl::StatusOr<server::InitResponse> DecodeInitResponse(
    absl::string_view body) {
  return DecodeResponse<server::InitResponse>(
      body, [](ResponseReader& reader) -> server::InitResponse {
        return {reader.String("cluster_id"), reader.String("operator_token")};
      });
}

absl::StatusOr<server::StatusResponse> DecodeStatusResponse(
    absl::string_view body) {
  return DecodeResponse<server::StatusResponse>(
      body, [](ResponseReader& reader) {
        server::StatusResponse response;
        response.initialized = reader.Bool("initialized");
        response.lifecycle = LifecycleFromName(reader.String("lifecycle"));
        response.node_name = reader.String("node_name");
        response.cluster_id = reader.String("cluster_id");
        response.cluster_name = reader.String("cluster_name");
        response.leader = reader.String("leader");
        response.raft_index = reader.Number("raft_index");
        response.raft_term = reader.Number("raft_term");
        response.repair = reader.String("repair");
        response.bootstrap = reader.String("bootstrap");
        response.joining = reader.String("joining");
        response.authority_end = reader.String("authority_end");
        response.certificate = reader.StringIfAny("certificate");
        response.feature_level =
            static_cast<uint32_t>(reader.Number("feature_level"));
        reader.Objects("nodes", [&](ResponseReader& node) {
          response.nodes.push_back(ReadNode(node));
        });
        response.as_of_index = reader.MaybeNumber("as_of_index").value_or(0);
        response.leaderless = reader.MaybeString("leaderless");
        if (!reader.Has("conflicts")) return response;
        reader.Objects("conflicts", [&](ResponseReader& conflict) {
          response.conflicts.push_back(conflict.String("message"));
        });
        return response;
      });
}

absl::StatusOr<server::IssueJoinTokenResponse> DecodeIssueJoinTokenResponse(
    absl::string_view body) {
  return DecodeResponse<server::IssueJoinTokenResponse>(
      body, [](ResponseReader& reader) -> server::IssueJoinTokenResponse {
        return {reader.String("join_token"), reader.Time("expires_at"),
                reader.String("ca_cert"), reader.String("peer")};
      });
}

absl::StatusOr<server::AdmitResponse> DecodeAdmitResponse(
    absl::string_view body) {
  auto response = DecodeResponse<server::AdmitResponse>(
      body, [](ResponseReader& reader) -> server::AdmitResponse {
        return {reader.String("cluster_id"), reader.String("certificates"),
                reader.String("bundle"), reader.String("keyring")};
      });
  if (!response.ok()) return response;
  std::string keyring;
  if (!absl::Base64Unescape(response->keyring, &keyring)) {
    return absl::InternalError("the keyring in the response is not base64");
  }
  response->keyring = std::move(keyring);
  return response;
}

absl::StatusOr<server::JoinServersResponse> DecodeJoinServersResponse(
    absl::string_view body) {
  return DecodeResponse<server::JoinServersResponse>(
      body, [](ResponseReader& reader) -> server::JoinServersResponse {
        return {reader.Number("num_joined"), reader.String("error")};
      });
}

}  // namespace jaco::net
