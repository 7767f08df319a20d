// The state machine of jobs: command.proto says what each command does.

#ifndef JACO_JOBS_STATE_MACHINE_H_
#define JACO_JOBS_STATE_MACHINE_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/fsm/resource.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// After an error, which is of the closed set, the tables are unchanged.
absl::StatusOr<Outcome> Apply(const fsm::CommandContext& context,
                              const Command& command, JobTables* tables);

// The verdicts of Apply on these, for those who ask before they propose.
absl::Status CheckRegister(const JobTables& tables, const JobRegister& wish);
absl::Status CheckRegister(const JobTables& tables, const HostRegister& wish);

// permission_denied when the job needs more than these powers.
absl::Status CheckPowers(const Job& job, const Powers& powers);

// Whether Apply would change anything; the wish has passed CheckRegister.
bool IsNews(const JobTables& tables, const HostRegister& wish);

// Whether a report is within the limits.
bool IsWellFormed(const Report& report);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_MACHINE_H_
