// Says what belongs to which team. A team's node has joined with a token for
// one pool, and root on that node is not trusted with the data of other teams.

#ifndef JACO_JOBS_STATE_TEAMS_H_
#define JACO_JOBS_STATE_TEAMS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns the grants of a namespace, which are empty unless it is restricted.
const Grants& GrantsOf(const JobTables& tables, absl::string_view name_space);

// Returns true for a team's node if only an operator could put the namespace's
// jobs on it.
bool IsForeignTo(const JobTables& tables, absl::string_view name_space,
                 const std::string& host_id);

// Returns true if the pool is reserved for the namespace.
bool OwnsPool(const JobTables& tables, absl::string_view name_space,
              absl::string_view pool);
// Returns true if the repository takes only the volumes of the pool's owners.
bool IsRepositoryOfPool(const JobTables& tables,
                        const BackupRepository& repository,
                        absl::string_view pool);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_TEAMS_H_
