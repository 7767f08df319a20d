// Helpers for proposing job commands and reading the job tables.

#ifndef JACO_JOBS_SERVICE_JOB_LOG_H_
#define JACO_JOBS_SERVICE_JOB_LOG_H_

#include <cstdint>

#include "jaco/fsm/command.pb.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

const jobs::JobTables& JobTablesOf(const NodeHandle& node);

int64_t WallMs(const NodeHandle& node);

// Returns the feature that all servers must support before `command` may be
// proposed.
fsm::Feature FeatureOf(const jobs::Command& command);

// Wraps `command` for the Raft log and gives it a new random seed.
fsm::Command ForLog(const NodeHandle& node, jobs::Command command);

// Proposes `command`. The errors are those of NodeHandle::Propose.
void ProposeJobs(NodeHandle& node, const Caller& caller, jobs::Command command,
                 Reply<jobs::Outcome> reply);

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_JOB_LOG_H_
