#ifndef JACO_JOBS_SERVICE_COPIES_VOLUME_MOUNTS_H_
#define JACO_JOBS_SERVICE_COPIES_VOLUME_MOUNTS_H_

#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the writable mounts of the volumes that an operation reads, in the
// containers that run or can start again. Leaves out those whose log would be
// in a volume too.
google::protobuf::RepeatedPtrField<OuterMount> OuterMountsOf(
    const JobTables& tables, const VolumeOperation& operation);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_COPIES_VOLUME_MOUNTS_H_
