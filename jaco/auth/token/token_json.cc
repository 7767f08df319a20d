#include "jaco/auth/token/token_json.h"

#include <boost/json.hpp>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"
#include "jaco/base/go_duration.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

void WriteNames(absl::string_view key, const std::vector<std::string>& names,
                json::object* object) {
  if (!names.empty()) (*object)[Json(key)] = json::value_from(names);
}

json::value TokenValue(const server::TokenInfo& token) {
  json::value revoked_at;  // null
  if (token.revoked_at != absl::InfiniteFuture()) {
    revoked_at = TimeText(token.revoked_at);
  }
  json::value expires_at;  // null
  if (token.expires_at != absl::InfiniteFuture()) {
    expires_at = TimeText(token.expires_at);
  }
  json::object object{{"identity", Text(token.identity)},
                      {"issued_at", TimeText(token.issued_at)},
                      {"revoked_at", std::move(revoked_at)},
                      {"allow_privileged", token.allow_privileged},
                      {"create_index", token.create_index},
                      {"modify_index", token.modify_index},
                      {"expires_at", std::move(expires_at)},
                      {"read_only", token.read_only}};
  if (token.agent) object["agent"] = true;
  if (token.global) object["global"] = true;
  if (token.suspended) object["suspended"] = true;
  if (!token.node_pool.empty()) object["node_pool"] = Text(token.node_pool);
  WriteNames("roles", token.roles, &object);
  WriteNames("policies", token.policies, &object);
  return object;
}

server::TokenInfo ReadToken(ResponseReader& reader) {
  server::TokenInfo token;
  token.identity = reader.String("identity");
  token.issued_at = reader.Time("issued_at");
  token.revoked_at = reader.Time("revoked_at");
  token.allow_privileged = reader.Bool("allow_privileged");
  token.create_index = reader.Number("create_index");
  token.modify_index = reader.Number("modify_index");
  if (reader.Has("expires_at")) token.expires_at = reader.Time("expires_at");
  if (reader.Has("read_only")) token.read_only = reader.Bool("read_only");
  if (reader.Has("agent")) token.agent = reader.Bool("agent");
  if (reader.Has("global")) token.global = reader.Bool("global");
  if (reader.Has("suspended")) token.suspended = reader.Bool("suspended");
  if (reader.Has("node_pool")) token.node_pool = reader.String("node_pool");
  token.roles = reader.MaybeStrings("roles");
  token.policies = reader.MaybeStrings("policies");
  return token;
}

// Reads an RFC 3339 time. Leaves `out` unchanged if the field is absent.
absl::Status ReadTime(const json::object& object, absl::string_view key,
                      absl::Time* out) {
  std::string text;
  const absl::Status status = ReadString(object, key, &text);
  if (!status.ok() || text.empty()) return status;
  std::string ignored;
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, &ignored) ||
      time == absl::InfiniteFuture() || time == absl::InfinitePast()) {
    return FieldError(
        key, absl::StrCat("\"", key,
                          "\" is not a time such as 2026-01-02T15:04:05Z"));
  }
  *out = time;
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<server::RotateTokenRequest> DecodeRotateTokenRequest(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  std::string grace = "0s";
  std::string end;
  absl::Status status = CheckKeys(*object, {"grace", "expires_at"});
  status.Update(ReadString(*object, "grace", &grace));
  status.Update(ReadString(*object, "expires_at", &end));
  if (!status.ok()) return status;
  const auto duration = ParseGoDuration(grace);
  if (!duration.ok()) {
    return FieldError("grace", "\"grace\" must be a duration, such as \"1h\"");
  }
  server::RotateTokenRequest request{.grace = *duration};
  if (!end.empty() &&
      !absl::ParseTime(absl::RFC3339_full, end, &request.expires_at.emplace(),
                       nullptr)) {
    return FieldError("expires_at", "\"expires_at\" must be an RFC 3339 time");
  }
  return request;
}

std::string EncodeRotateTokenRequest(
    const server::RotateTokenRequest& request) {
  boost::json::object object{{"grace", GoDuration(request.grace)}};
  if (request.expires_at) object["expires_at"] = TimeText(*request.expires_at);
  return boost::json::serialize(object);
}

absl::StatusOr<server::IssueTokenRequest> DecodeIssueTokenRequest(
    absl::string_view body) {
  const auto object = ParseObject(body);
  if (!object.ok()) return object.status();
  absl::Status status =
      CheckKeys(*object, {"identity", "allow_privileged", "read_only",
                          "expires_at", "replaces", "agent", "roles",
                          "policies", "node_pool", "global"});
  server::IssueTokenRequest request;
  status.Update(ReadString(*object, "identity", &request.identity));
  status.Update(
      ReadBool(*object, "allow_privileged", &request.allow_privileged));
  status.Update(ReadBool(*object, "read_only", &request.read_only));
  status.Update(ReadBool(*object, "agent", &request.agent));
  status.Update(ReadBool(*object, "global", &request.global));
  status.Update(ReadString(*object, "node_pool", &request.node_pool));
  status.Update(ReadStrings(*object, "roles", &request.roles));
  status.Update(ReadStrings(*object, "policies", &request.policies));
  status.Update(ReadNumber(*object, "replaces", &request.replaces));
  status.Update(ReadTime(*object, "expires_at", &request.expires_at));
  if (!status.ok()) return status;
  if (request.identity.empty()) {
    return FieldError("identity", "\"identity\" is missing or empty");
  }
  return request;
}

// Fields that older servers do not know are included only if they are set.
std::string EncodeIssueTokenRequest(const server::IssueTokenRequest& request) {
  json::object object{{"identity", Text(request.identity)},
                      {"allow_privileged", request.allow_privileged}};
  if (request.read_only) object["read_only"] = true;
  if (request.agent) object["agent"] = true;
  if (request.global) object["global"] = true;
  if (!request.node_pool.empty()) object["node_pool"] = Text(request.node_pool);
  WriteNames("roles", request.roles, &object);
  WriteNames("policies", request.policies, &object);
  if (request.replaces != 0) object["replaces"] = request.replaces;
  if (request.expires_at != absl::InfiniteFuture()) {
    object["expires_at"] = TimeText(request.expires_at);
  }
  return json::serialize(object);
}

std::string EncodeIssueTokenResponse(
    const server::IssueTokenResponse& response) {
  return json::serialize(
      json::object{{"identity", Text(response.identity)},
                   {"token", Text(response.token)},
                   {"issued_at", TimeText(response.issued_at)},
                   {"index", response.index}});
}

std::string EncodeRevokeTokenResponse(
    const server::RevokeTokenResponse& response) {
  return json::serialize(json::object{{"index", response.index}});
}

std::string EncodeListTokensResponse(const server::ListTokensResponse& response,
                                     absl::string_view next_token) {
  // Serialize the tokens one at a time. A single JSON value for many tokens
  // would take ten times the memory of the text and block the loop for longer.
  std::string out = "{\"tokens\":[";
  for (const server::TokenInfo& token : response.tokens) {
    if (out.back() != '[') out.push_back(',');
    out += json::serialize(TokenValue(token));
  }
  absl::StrAppend(&out, "],\"index\":", response.index);
  if (!next_token.empty()) {
    absl::StrAppend(&out, ",\"next_token\":",
                    json::serialize(json::value(Text(next_token))));
  }
  out.push_back('}');
  return out;
}

absl::StatusOr<server::IssueTokenResponse> DecodeIssueTokenResponse(
    absl::string_view body) {
  return DecodeResponse<server::IssueTokenResponse>(
      body, [](ResponseReader& reader) -> server::IssueTokenResponse {
        return {reader.String("identity"), reader.String("token"),
                reader.Time("issued_at"), reader.Number("index")};
      });
}

absl::StatusOr<server::ListTokensResponse> DecodeListTokensResponse(
    absl::string_view body) {
  return DecodeResponse<server::ListTokensResponse>(
      body, [](ResponseReader& reader) {
        server::ListTokensResponse response;
        reader.Objects("tokens", [&](ResponseReader& token) {
          response.tokens.push_back(ReadToken(token));
        });
        response.index = reader.Number("index");
        return response;
      });
}

}  // namespace jaco::net
