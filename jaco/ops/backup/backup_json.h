// The JSON of the backup routes. See net/api/api_json.h for the conventions.

#ifndef JACO_OPS_BACKUP_BACKUP_JSON_H_
#define JACO_OPS_BACKUP_BACKUP_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/ops/backup/backup_api.h"

namespace jaco::net {

std::string EncodeRestoreResponse(const server::RestoreResponse& response);
absl::StatusOr<server::RestoreResponse> DecodeRestoreResponse(
    absl::string_view body);

}  // namespace jaco::net

#endif  // JACO_OPS_BACKUP_BACKUP_JSON_H_
