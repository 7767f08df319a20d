// Predicts whether an operator's command is refused, and how it changes jobs.

#ifndef JACO_SIM_CLUSTER_JOBS_MODELS_COMMAND_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_MODELS_COMMAND_MODEL_H_

#include <optional>
#include <string>

#include "jaco/base/error.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {

// Returns the error of a generated command, or nullopt if it must succeed.
std::optional<ErrorCode> PredictRefusal(const jobs::JobTables& tables,
                                        const jobs::Command& command);

// Returns how the entry's status, outcome, job versions or children differ from
// the prediction, or an empty string.
std::string CheckCommand(const JobEntry& entry);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_MODELS_COMMAND_MODEL_H_
