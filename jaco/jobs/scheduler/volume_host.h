// Chooses the node for a new dynamic host volume.

#ifndef JACO_JOBS_SCHEDULER_VOLUME_HOST_H_
#define JACO_JOBS_SCHEDULER_VOLUME_HOST_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/repeated_field.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the ID of the least loaded eligible node that is in `pool`, meets the
// constraints and has no volume of that name. If `volume` names a node, only
// that node is considered. An empty `pool` means any. Fails with
// validation_failed and the reasons if there is no such node.
absl::StatusOr<std::string> ChooseVolumeHost(
    const JobTables& tables, const Volume& volume, absl::string_view pool,
    const google::protobuf::RepeatedPtrField<Constraint>& constraints);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_VOLUME_HOST_H_
