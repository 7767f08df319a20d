// The inputs that belong to one task: its variables, identities and state key.

#ifndef JACO_JOBS_SERVICE_LOOKUPS_TASK_INPUTS_H_
#define JACO_JOBS_SERVICE_LOOKUPS_TASK_INPUTS_H_

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// Sets the mark of `input`, and its data or the reason for a refusal. Does
// nothing if its mark is current, or if its name does not begin with a task of
// an unfinished allocation on `host`.
void UpdateTaskInput(NodeHandle* node, const jobs::Host& host,
                     jobs::Input& input);

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_LOOKUPS_TASK_INPUTS_H_
