// The state machine for jobs. command.proto describes each command.

#ifndef JACO_JOBS_STATE_MACHINE_H_
#define JACO_JOBS_STATE_MACHINE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/fsm/resource.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// Applies `command` to `tables`. Every error has an `ErrorCode` and leaves the
// tables unchanged.
absl::StatusOr<Outcome> Apply(const fsm::CommandContext& context,
                              const Command& command, JobTables* tables);

// These return the error that `Apply` would return, so that callers can check a
// command before proposing it.
absl::Status CheckRegister(const JobTables& tables, const JobRegister& request,
                           uint32_t feature_level);
absl::Status CheckRegister(const JobTables& tables,
                           const HostRegister& request);

// These return validation_failed, naming a job, volume or node, if the
// namespace or node pool is in use. They do not know about variables.
absl::Status CheckNamespaceUnused(const JobTables& tables,
                                  const std::string& name);
absl::Status CheckPoolUnused(const JobTables& tables, const std::string& name);

// Returns an error if the job is invalid or needs a higher feature level.
// Proposers must call this for a job with regular expressions: from
// Feature::kContainers on, `Apply` does not compile them, because servers may
// differ in their RE2.
absl::Status CheckJob(const Job& job, uint32_t feature_level);

// Returns permission_denied if the job needs a capability that is not in
// `powers`.
absl::Status CheckCapabilities(const Job& job, const Capabilities& powers);

// Returns permission_denied if the command replaces or stops a job that needs
// a capability that is not in `command.powers`.
absl::Status CheckOverwrite(const JobTables& tables, const Command& command);

// Clears the facts that servers below Feature::kContainers cannot store.
void DropLevel8Facts(HostFacts* facts);

// Returns true if applying the registration would change anything. `request`
// must have passed CheckRegister.
bool WouldChangeHost(const JobTables& tables, const HostRegister& request);

// Returns true if the report is valid and within the size limits.
bool IsWellFormed(const Report& report);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_MACHINE_H_
