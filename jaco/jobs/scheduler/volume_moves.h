// Decides which volumes stay together, and where they can go.

#ifndef JACO_JOBS_SCHEDULER_VOLUME_MOVES_H_
#define JACO_JOBS_SCHEDULER_VOLUME_MOVES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns `volume` and the other current volumes on its node that a group, even
// of a stopped job, mounts together with one of them.
std::vector<const Volume*> ConnectedVolumes(const JobTables& tables,
                                            const Volume& volume);

// Returns true if a group that should run mounts the volume, and has an action
// to run before its backups.
bool HasPreBackupAction(const JobTables& tables, const Volume& volume);

// Returns the least loaded eligible node that has none of the volumes and can
// run the groups that use them. The volumes must share a namespace, and need
// not be rows. If `host_id` is set, only that node is considered. Fails with
// conflict and the reasons. Nodes that store a repository come last, so that
// the data and its backups do not share a disk. Nodes in the zone of the node
// `apart_from` come after those.
absl::StatusOr<std::string> ChooseCopyHost(
    const JobTables& tables, const std::vector<const Volume*>& volumes,
    const std::string& host_id, const std::string& apart_from = "");

// Returns the node for imported data: that of the volume or of its groups'
// other data, or else one that can run those groups. `job`, if not null, is a
// valid job that is about to be registered. Fails with conflict.
absl::StatusOr<std::string> ChooseImportHost(const JobTables& tables,
                                             const Volume& volume,
                                             const Job* job);

// Returns the request to move a volume and those connected to it. Also fails
// with conflict if their groups have other data on the node.
absl::StatusOr<VolumeStart> PlanMove(const JobTables& tables,
                                     const Volume& volume,
                                     const std::string& host_id);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_VOLUME_MOVES_H_
