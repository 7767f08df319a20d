#include "jaco/auth/token/token_json.h"

#include <boost/json.hpp>

#include "jaco/base/go_duration.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {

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

}  // namespace jaco::net
