#include "jaco/ops/backup/backup_json.h"

#include <boost/json.hpp>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/ops/backup/backup_api.h"

namespace jaco::net {

namespace {

namespace json = boost::json;

}  // namespace

std::string EncodeRestoreResponse(const server::RestoreResponse& response) {
  if (response.received != 0) {
    return json::serialize(json::object{{"received", response.received}});
  }
  json::object object{{"cluster_id", Text(response.cluster_id)},
                      {"cluster_name", Text(response.cluster_name)},
                      {"backup_index", response.backup_index},
                      {"index", response.index},
                      {"taken_at", TimeText(response.taken_at)}};
  if (!response.operator_token.empty()) {
    object["operator_token"] = Text(response.operator_token);
  }
  return json::serialize(object);
}

absl::StatusOr<server::RestoreResponse> DecodeRestoreResponse(
    absl::string_view body) {
  return DecodeResponse<server::RestoreResponse>(
      body, [](ResponseReader& reader) -> server::RestoreResponse {
        return {reader.String("cluster_id"),
                reader.String("cluster_name"),
                reader.Number("backup_index"),
                reader.Number("index"),
                reader.Time("taken_at"),
                /*received=*/0,
                reader.StringIfAny("operator_token")};
      });
}

}  // namespace jaco::net
