// The way of jobs into the log, and out of the state.

#ifndef JACO_SERVER_JOBS_JOB_LOG_H_
#define JACO_SERVER_JOBS_JOB_LOG_H_

#include <cstdint>

#include "jaco/fsm/command.pb.h"
#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/lifecycle/node.h"

namespace jaco::server {

const jobs::JobTables& JobTablesOf(const Node& node);

int64_t WallMs(const Node& node);

// The feature that all servers need before `command` is proposed.
fsm::Feature FeatureOf(const jobs::Command& command);

// The command of the log for `command`, with a new seed.
fsm::Command ForLog(const Node& node, jobs::Command command);

// The errors are those of Node::Propose.
void ProposeJobs(Node& node, const Caller& caller, jobs::Command command,
                 Reply<jobs::Outcome> reply);

}  // namespace jaco::server

#endif  // JACO_SERVER_JOBS_JOB_LOG_H_
