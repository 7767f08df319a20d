// Decides which jobs a caller may submit, beyond the access to a route.

#ifndef JACO_JOBS_SERVICE_JOB_AUTHORIZER_H_
#define JACO_JOBS_SERVICE_JOB_AUTHORIZER_H_

#include "absl/status/status.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/server/access_settings.h"
#include "jaco/server/api.h"

namespace jaco::jobs {

// Returns permission_denied if the command would run a job that reaches more
// than the caller may. Also records the caller's capabilities in `command`, for
// the checks that the state machine makes.
absl::Status AuthorizeJobCommand(const fsm::ClusterState& state,
                                 const server::AccessOptions& options,
                                 const server::Caller& caller,
                                 Command& command);

// Returns permission_denied if a command in a task of `job` would reach more
// than the caller may. The caller must already have the access of the route.
absl::Status AuthorizeExec(const server::Caller& caller, const Job& job,
                           bool isolated);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_JOB_AUTHORIZER_H_
