// Tells operators which data a change would discard or leave behind.

#ifndef JACO_JOBS_SCHEDULER_DATA_WARNINGS_H_
#define JACO_JOBS_SCHEDULER_DATA_WARNINGS_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Returns sentences about the data of the allocations that `plan` would stop or
// replace in order to run `job`.
std::vector<std::string> PlanWarnings(const JobTables& tables, const Job& job,
                                      const Plan& plan);

struct DrainWarning {
  std::string job_id;  // The key of the job that the sentence names.
  std::string text;
};

// Returns sentences about the data of the live allocations on a node.
std::vector<DrainWarning> DrainWarnings(const JobTables& tables,
                                        const std::string& host_id,
                                        bool moves_volumes = false);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_DATA_WARNINGS_H_
