#include "jaco/auth/acl/acl_json.h"

#include <boost/json.hpp>
#include <cstdint>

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
                               .ttl = fields.Time("ExpirationTTL")};
  if (!status.ok()) return status;
  if (!request.management && type != "client") {
    return FieldError("Type", "token type must be client or management");
  }
  if (IsSet(fields.Find("Roles"))) {
    return FieldError("Roles",
                      "ACL roles are not supported; list the policies instead");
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
    return FieldError("JobACL",
                      "job policies are not supported: tasks have no tokens");
  }
  if (policy.source().size() <= fsm::AclState::kPolicyBytesMax) {
    status = ReadPolicyRules(&policy);
  }
  if (!status.ok()) return status;
  return policy;
}

std::string EncodeAclToken(const fsm::Token& token, absl::string_view secret) {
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
      {"Roles", nullptr},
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
  if (with_rules) object["Rules"] = policy.source();
  return boost::json::serialize(object);
}

}  // namespace jaco::net
