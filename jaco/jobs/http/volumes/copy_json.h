// Encodes and decodes the copies of volumes, operations and repositories.

#ifndef JACO_JOBS_HTTP_VOLUMES_COPY_JSON_H_
#define JACO_JOBS_HTTP_VOLUMES_COPY_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/jobs/http/volumes/copy_plan.h"

namespace jaco::jobs::http {

// kOwn leaves out those that may be from an earlier namespace of the same name.
enum class ShownBackups { kNone, kOwn, kAll };

std::string EncodeCopy(const JobTables& tables, const Volume& copy);
std::string EncodeOperation(const JobTables& tables,
                            const VolumeOperation& operation,
                            ShownBackups shown);
// Encodes the response to a request whose steps have been executed.
std::string EncodeCopyPlan(const JobTables& tables, const CopyPlan& plan,
                           ShownBackups shown);
// Leaves out the secrets.
std::string EncodeRepository(const JobTables& tables,
                             const BackupRepository& repository);

struct RepositoryRequest {
  // For a location "node:NAME", `host_id` is the name, yet to be resolved.
  BackupRepository repository;
  // If true, the operator knows that it has no backups of a cluster.
  bool opens_on_any_node = false;
};

// These fail with parse_failed or validation_failed.
absl::StatusOr<CopyRequest> DecodeCopyRequest(absl::string_view body);
absl::StatusOr<RepositoryRequest> DecodeRepository(absl::string_view body);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUMES_COPY_JSON_H_
