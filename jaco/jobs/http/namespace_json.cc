#include "jaco/jobs/http/namespace_json.h"

#include <algorithm>
#include <boost/json.hpp>

#include "jaco/base/go_duration.h"
#include "jaco/base/time.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

template <typename Row>
void AddBuiltIn(const char* name, const char* description,
                std::map<std::string, Row>& rows) {
  const auto [row, is_new] = rows.try_emplace(name);
  if (!is_new) return;
  row->second.set_name(name);
  row->second.set_description(description);
  row->second.set_create_index(1);
  row->second.set_modify_index(1);
}

json::array GrantedJson(
    const google::protobuf::RepeatedPtrField<std::string>& texts) {
  return json::array(texts.begin(), texts.end());
}

constexpr Duration kNodeIdentityTtlDefault = Seconds(int64_t{24} * 3600);

// AddOwnMembers and ReadOwnMembers handle what only one kind of row has.
void AddOwnMembers(const NodePool& row, json::object& object) {
  object["NodeIdentityTTL"] = row.node_identity_ttl_ns() == 0
                                  ? kNodeIdentityTtlDefault.nanoseconds()
                                  : row.node_identity_ttl_ns();
}
void AddOwnMembers(const Namespace& row, json::object& object) {
  if (!row.has_grants()) return;
  const Grants& grants = row.grants();
  object["Grants"] =
      json::object{{"Restricted", true},
                   {"Domains", GrantedJson(grants.domains())},
                   {"Ports", GrantedJson(grants.ports())},
                   {"NodePools", GrantedJson(grants.node_pools())},
                   {"UploadBytes", grants.upload_bytes()},
                   {"HostNetwork", grants.host_network()}};
}

absl::Status ReadOwnMembers(const job_body::Members& members, NodePool& row) {
  const json::value* const given = members.Find("NodeIdentityTTL");
  if (given == nullptr || *given == "") return absl::OkStatus();
  const absl::StatusOr<absl::Duration> ttl =
      given->is_string()
          ? ParseGoDuration(members.String("NodeIdentityTTL"))
          : absl::Nanoseconds(members.Integer("NodeIdentityTTL"));
  if (!ttl.ok() || *ttl < absl::ZeroDuration()) {
    return job_body::Invalid(
        "NodeIdentityTTL must be a duration such as \"24h\"");
  }
  const int64_t ttl_ns = absl::ToInt64Nanoseconds(*ttl);
  if (ttl_ns != kNodeIdentityTtlDefault.nanoseconds()) {
    row.set_node_identity_ttl_ns(ttl_ns);
  }
  return absl::OkStatus();
}
absl::Status ReadOwnMembers(const job_body::Members& members, Namespace& row) {
  const job_body::Members given = members.Object("Grants");
  if (!given.exists()) return absl::OkStatus();
  Grants& grants = *row.mutable_grants();
  grants.set_restricted(given.Find("Restricted") == nullptr ||
                        given.Bool("Restricted"));
  given.ReadStrings("Domains", grants.mutable_domains());
  given.ReadStrings("Ports", grants.mutable_ports());
  given.ReadStrings("NodePools", grants.mutable_node_pools());
  grants.set_upload_bytes(given.Number("UploadBytes").value_or(0));
  grants.set_host_network(given.Bool("HostNetwork"));
  return absl::OkStatus();
}

template <typename Row>
std::string EncodeNamedRow(const Row& row) {
  json::object object{{"Name", row.name()},
                      {"Description", row.description()},
                      {"Meta", nullptr},
                      {"CreateIndex", row.create_index()},
                      {"ModifyIndex", row.modify_index()}};
  if (!row.meta().empty()) object["Meta"] = PairsValue(row.meta());
  AddOwnMembers(row, object);
  return json::serialize(object);
}

// Returns true for the values with which Go clients encode an unset field.
bool IsUnset(const json::value& value) {
  if (const json::object* const object = value.if_object()) {
    return std::all_of(object->begin(), object->end(), [](const auto& member) {
      return IsUnset(member.value());
    });
  }
  return value.is_null() || (value.is_string() && value.get_string().empty()) ||
         (value.is_array() && value.get_array().empty());
}

template <typename Row>
absl::StatusOr<Command> DecodeNamedRow(const std::string& name,
                                       absl::string_view body,
                                       Row* (Command::*field)()) {
  return job_body::Decode<Command>(
      body, [&](const job_body::Members& members) -> absl::StatusOr<Command> {
        for (const char* key :
             {"Quota", "Capabilities", "NodePoolConfiguration",
              "VaultConfiguration", "ConsulConfiguration",
              "SchedulerConfiguration"}) {
          const json::value* const value = members.Find(key);
          if (value != nullptr && !IsUnset(*value))
            return net::NotSupportedYet(key);
        }
        Command command;
        Row& row = *(command.*field)();
        row.set_name(members.String("Name"));
        if (row.name().empty())
          return job_body::Invalid("Name must be specified");
        if (!name.empty() && name != row.name()) {
          return job_body::Invalid("Name does not match the request's path");
        }
        row.set_description(members.String("Description"));
        members.ReadPairs("Meta", row.mutable_meta());
        const absl::Status own = ReadOwnMembers(members, row);
        if (!own.ok()) return own;
        return command;
      });
}

}  // namespace

std::map<std::string, Namespace> VisibleNamespaces(
    const JobTables& tables, const server::Caller& caller) {
  std::map<std::string, Namespace> rows;
  for (const auto& [name, row] : tables.namespaces()) {
    if (MaySee(caller, name)) rows.emplace(name, row);
  }
  AddBuiltIn("default", "The namespace of jobs that name none", rows);
  return rows;
}

std::map<std::string, NodePool> AllPools(const JobTables& tables) {
  std::map<std::string, NodePool> rows = tables.pools();
  AddBuiltIn("all", "All nodes", rows);
  AddBuiltIn("default", "The pool of nodes that name none", rows);
  return rows;
}

std::string EncodeNamed(const Namespace& row) { return EncodeNamedRow(row); }

std::string EncodeNamed(const NodePool& row) { return EncodeNamedRow(row); }

absl::StatusOr<Command> DecodeNamespacePut(const std::string& name,
                                           absl::string_view body) {
  return DecodeNamedRow(name, body, &Command::mutable_namespace_put);
}

absl::StatusOr<Command> DecodePoolPut(const std::string& name,
                                      absl::string_view body) {
  return DecodeNamedRow(name, body, &Command::mutable_pool_put);
}

}  // namespace jaco::jobs::http
