// Encodes and decodes dynamic host volumes and their claims for Nomad's API.

#ifndef JACO_JOBS_HTTP_VOLUME_JSON_H_
#define JACO_JOBS_HTTP_VOLUME_JSON_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

// Returns the volume's directory, or an empty string if the node does not say
// where it keeps volumes.
std::string PathOfVolume(const Host& host, const Volume& volume);

// Returns an empty string if the volume's node was purged.
absl::string_view PoolOfVolume(const JobTables& tables, const Volume& volume);

// With `with_allocations`, includes the allocations that use the volume.
std::string EncodeVolume(const JobTables& tables, const Volume& volume,
                         bool with_allocations);
std::string EncodeClaim(const VolumeClaim& claim);

// The body of a request that creates a volume, or updates one if the volume has
// an ID.
struct VolumeSpec {
  Volume volume;
  std::string pool;
  google::protobuf::RepeatedPtrField<Constraint> constraints;
};
// Fails with parse_failed or validation_failed.
absl::StatusOr<VolumeSpec> DecodeVolumeSpec(absl::string_view body);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VOLUME_JSON_H_
