#include "jaco/auth/acl/acl_json.h"

#include <boost/json.hpp>
#include <cstdint>
#include <set>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/rules_json.h"
#include "jaco/base/go_duration.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_fields.h"

namespace jaco::net {
namespace {

// Returns true if `value` is non-empty. Go encodes an unset struct as an object
// with empty members.
bool IsSet(const boost::json::value* value) {
  if (value == nullptr || value->is_null() || *value == "") return false;
  if (value->is_array()) return !value->get_array().empty();
  if (!value->is_object()) return true;
  for (const auto& member : value->get_object()) {
    if (IsSet(&member.value())) return true;
  }
  return false;
}

// Returns a stand-in for Nomad's hash, which clients compare to detect changes.
std::string HashAt(uint64_t modify_index) {
  return absl::Base64Escape(absl::StrCat(modify_index));
}

// Reads a list of objects that have a name or an ID.
std::vector<server::RoleLink> LinksIn(const NomadFields& fields,
                                      absl::string_view name,
                                      absl::Status* status) {
  std::vector<server::RoleLink> links;
  const boost::json::value* const list = fields.Find(name);
  if (!IsSet(list)) return links;
  if (list->is_array()) {
    for (const boost::json::value& item : list->get_array()) {
      if (!item.is_object()) break;
      const NomadFields link(item.get_object(), status);
      links.push_back({link.String("ID"), link.String("Name")});
    }
    if (links.size() == list->get_array().size()) return links;
  }
  status->Update(FieldError(
      name, absl::StrCat("\"", name, "\" must be a list of objects")));
  return links;
}

absl::Status ReadPolicyWorkload(const boost::json::value& value,
                                fsm::PolicyWorkload& workload) {
  if (!value.is_object()) {
    return FieldError("JobACL", "\"JobACL\" must be an object");
  }
  absl::Status status;
  const NomadFields fields(value.get_object(), &status);
  workload.set_name_space(fields.String("Namespace"));
  workload.set_job(fields.String("JobID"));
  workload.set_group(fields.String("Group"));
  workload.set_task(fields.String("Task"));
  if (workload.name_space().empty() ||
      (workload.job().empty() && !workload.group().empty()) ||
      (workload.group().empty() && !workload.task().empty())) {
    status.Update(FieldError("JobACL",
                             "to attach a policy, a task needs a group, a "
                             "group needs a job, and a job needs a namespace"));
  }
  return status;
}

boost::json::value RoleLinksValue(const fsm::Token& token,
                                  const fsm::AclState* acl) {
  if (token.scope().role_ids().empty()) return nullptr;
  boost::json::array links;
  for (const std::string& id : token.scope().role_ids()) {
    const fsm::AclRole* const role =
        acl == nullptr ? nullptr : acl->FindRole(id);
    if (acl != nullptr && role == nullptr) continue;
    links.push_back(boost::json::object{
        {"ID", id}, {"Name", role == nullptr ? "" : role->name()}});
  }
  return links;
}

}  // namespace

absl::StatusOr<server::TokenRequest> DecodeAclTokenRequest(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status;
  const NomadFields fields(*object, &status);
  const std::string type = fields.String("Type");
  const std::string end = fields.String("ExpirationTime");
  server::TokenRequest request{.accessor = fields.String("AccessorID"),
                               .name = fields.String("Name"),
                               .management = type == "management",
                               .policies = fields.Strings("Policies"),
                               .global = fields.Bool("Global"),
                               .ttl = fields.Time("ExpirationTTL"),
                               .roles = LinksIn(fields, "Roles", &status)};
  if (!status.ok()) return status;
  if (!request.management && type != "client") {
    return FieldError("Type", "token type must be client or management");
  }

  if (request.accessor.empty() && IsSet(fields.Find("SecretID"))) {
    return FieldError("SecretID",
                      "the server generates the secret of a new token");
  }
  if (!end.empty() &&
      !absl::ParseTime(absl::RFC3339_full, end, &request.expires_at, nullptr)) {
    return FieldError("ExpirationTime",
                      "\"ExpirationTime\" must be an RFC 3339 time");
  }
  return request;
}

absl::StatusOr<std::string> DecodeBootstrapSecret(absl::string_view body) {
  if (absl::StartsWith(body, "null")) return "";
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status;
  std::string secret = NomadFields(*object, &status).String("BootstrapSecret");
  if (!status.ok()) return status;
  return secret;
}

absl::StatusOr<fsm::Policy> DecodePolicy(const std::string& name,
                                         absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status = fsm::CheckPolicyName(name);
  const NomadFields fields(*object, &status);
  fsm::Policy policy;
  policy.set_name(fields.String("Name"));
  policy.set_description(fields.String("Description"));
  policy.set_source(fields.String("Rules"));
  if (!status.ok()) return status;
  if (policy.name() != name) {
    return FieldError("Name", "ACL policy name does not match request path");
  }
  if (name == "anonymous") {
    return FieldError("Name",
                      "the policy \"anonymous\" is not supported: every "
                      "request needs a token");
  }
  if (IsSet(fields.Find("JobACL"))) {
    status =
        ReadPolicyWorkload(*fields.Find("JobACL"), *policy.mutable_workload());
  }
  if (policy.source().size() <= fsm::AclState::kPolicyBytesMax) {
    status.Update(ReadPolicyRules(&policy));
  }
  if (!status.ok()) return status;
  return policy;
}

absl::StatusOr<fsm::AclRole> DecodeAclRole(absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status;
  const NomadFields fields(*object, &status);
  fsm::AclRole role;
  role.set_id(fields.String("ID"));
  role.set_name(fields.String("Name"));
  role.set_description(fields.String("Description"));
  std::set<std::string> seen;
  for (const server::RoleLink& link : LinksIn(fields, "Policies", &status)) {
    if (seen.insert(link.name).second) role.add_policies(link.name);
  }
  status.Update(fsm::CheckPolicyName(role.name()));
  if (!status.ok()) return status;
  return role;
}

std::string EncodeAclRole(const fsm::AclRole& role) {
  boost::json::array policies;
  for (const std::string& name : role.policies()) {
    policies.push_back(boost::json::object{{"Name", name}});
  }
  return boost::json::serialize(
      boost::json::object{{"ID", role.id()},
                          {"Name", role.name()},
                          {"Description", role.description()},
                          {"Policies", std::move(policies)},
                          {"Hash", HashAt(role.modify_index())},
                          {"CreateIndex", role.create_index()},
                          {"ModifyIndex", role.modify_index()}});
}

std::string EncodeAclToken(const fsm::Token& token, absl::string_view secret,
                           const fsm::AclState* acl) {
  const bool management =
      !token.has_scope() && !token.read_only() && !token.agent();
  boost::json::value policies;
  if (!management) policies.emplace_array();
  for (const std::string& name : token.scope().policies()) {
    policies.get_array().emplace_back(name);
  }
  boost::json::value end;
  if (token.expires_at_unix_ms() != 0) {
    end = TimeText(absl::FromUnixMillis(token.expires_at_unix_ms()));
  }
  const int64_t ttl_ns = token.label().ttl_ns();
  return boost::json::serialize(boost::json::object{
      {"AccessorID", AccessorOf(token)},
      {"SecretID", Text(secret)},
      {"Name", token.has_label() ? token.label().name() : token.identity()},
      {"Type", management ? "management" : "client"},
      {"Policies", std::move(policies)},
      {"Roles", RoleLinksValue(token, acl)},
      {"Global", token.label().global()},
      {"Hash", HashAt(token.modify_index())},
      {"CreateTime", TimeText(absl::FromUnixMillis(token.issued_at_unix_ms()))},
      {"ExpirationTime", std::move(end)},
      {"ExpirationTTL",
       ttl_ns == 0 ? "" : GoDuration(absl::Nanoseconds(ttl_ns))},
      {"CreateIndex", token.create_index()},
      {"ModifyIndex", token.modify_index()}});
}

std::string EncodePolicy(const fsm::Policy& policy, bool with_rules) {
  boost::json::object object{{"Name", policy.name()},
                             {"Description", policy.description()},
                             {"JobACL", nullptr},
                             {"Hash", HashAt(policy.modify_index())},
                             {"CreateIndex", policy.create_index()},
                             {"ModifyIndex", policy.modify_index()}};
  if (policy.has_workload()) {
    const fsm::PolicyWorkload& workload = policy.workload();
    object["JobACL"] = boost::json::object{{"Namespace", workload.name_space()},
                                           {"JobID", workload.job()},
                                           {"Group", workload.group()},
                                           {"Task", workload.task()}};
  }
  if (with_rules) object["Rules"] = policy.source();
  return boost::json::serialize(object);
}

}  // namespace jaco::net
