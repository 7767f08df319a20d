// Predicts how an agent starts, checks and stops the process of a task. The
// Check functions return the first difference, or an empty string.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_LAUNCH_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_LAUNCH_MODEL_H_

#include <string>

#include "jaco/agent/env/processes.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// Returns the value of the variable kPeersVariable.
std::string PeersOf(const agent::ProcessSpec& spec);

// Does not check the contents of rendered templates and of that variable.
std::string CheckProcessSpec(const jobs::Host& node,
                             const jobs::Assignment& assignment,
                             const jobs::Task& task,
                             const agent::ProcessSpec& spec);
std::string CheckProbe(const jobs::Host& node,
                       const jobs::Assignment& assignment,
                       const jobs::Task& task, const jobs::Service& service,
                       const jobs::Check& check, const agent::Probe& probe);
std::string CheckStopPolicy(const jobs::Task& task,
                            const agent::StopPolicy& policy);

// Checks what the servers tell an agent about an allocation. The assignment may
// be older than the tables.
std::string CheckAssignment(const jobs::JobTables& tables,
                            const jobs::Assignment& assignment);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_LAUNCH_MODEL_H_
