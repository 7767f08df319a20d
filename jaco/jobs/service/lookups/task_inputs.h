// The inputs that belong to one task: its variables, identities and state key.

#ifndef JACO_JOBS_SERVICE_LOOKUPS_TASK_INPUTS_H_
#define JACO_JOBS_SERVICE_LOOKUPS_TASK_INPUTS_H_

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Sets the mark of `input`, and its data or the reason for a refusal. Does
// nothing if its mark is current, or if its name does not begin with a task of
// an unfinished allocation on `host`.
void UpdateTaskInput(server::NodeHandle* node, const Host& host, Input& input);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_LOOKUPS_TASK_INPUTS_H_
