#include "jaco/net/api/api_json.h"

#include <boost/json.hpp>
#include <utility>

#include "jaco/base/error.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

}  // namespace

std::string EncodeHealth(server::Lifecycle lifecycle) {
  return json::serialize(json::object{
      {"status", "ok"}, {"lifecycle", Text(server::LifecycleName(lifecycle))}});
}

std::string EncodeVersion(absl::string_view version) {
  return json::serialize(json::object{{"version", Text(version)}});
}

std::string EncodeError(const absl::Status& status) {
  json::object details;
  if (const std::string field = FieldOf(status); !field.empty()) {
    details["field"] = Text(field);
  }
  return json::serialize(
      json::object{{"code", Text(ErrorCodeName(CodeOf(status)))},
                   {"message", Text(status.message())},
                   {"details", std::move(details)}});
}

absl::StatusOr<ApiError> DecodeError(absl::string_view body) {
  return DecodeResponse<ApiError>(body, [](ResponseReader& reader) -> ApiError {
    return {reader.String("code"), reader.String("message")};
  });
}

}  // namespace jaco::net
