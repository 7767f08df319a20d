// Stores the files of a project with its stack, so that the web UI can show
// them.

#ifndef JACO_COMPOSE_CLI_STACK_SOURCE_H_
#define JACO_COMPOSE_CLI_STACK_SOURCE_H_

#include <string>

#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Returns the JSON of the "Submission" of a stack's job, or "null" if the files
// are too large. It has the compose files and the overlay as they are written:
// no variable is resolved, and no environment file or secret is included.
//
// Servers from feature level 10 show it only to those who may submit the job.
// Older ones would show it to all who may read the job, so for them the result
// is also "null".
std::string SubmissionOfStack(jobs::cli::JobClient& client,
                              const ComposedJob& composed);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_STACK_SOURCE_H_
