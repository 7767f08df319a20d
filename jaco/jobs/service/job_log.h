// Helpers for proposing job commands and reading the job tables.

#ifndef JACO_JOBS_SERVICE_JOB_LOG_H_
#define JACO_JOBS_SERVICE_JOB_LOG_H_

#include <cstdint>

#include "jaco/fsm/command.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

const JobTables& JobTablesOf(const server::NodeHandle& node);

int64_t WallMs(const server::NodeHandle& node);

// Returns the feature that all servers must support before `command` may be
// proposed.
fsm::Feature FeatureOf(const Command& command);

// Wraps `command` for the Raft log and gives it a new random seed.
fsm::Command ForLog(const server::NodeHandle& node, Command command);

// Proposes `command`. The errors are those of NodeHandle::Propose.
void ProposeJobs(server::NodeHandle& node, const server::Caller& caller,
                 Command command, server::Reply<Outcome> reply);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_LOG_H_
