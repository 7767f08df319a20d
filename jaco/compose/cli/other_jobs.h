// The parts of `jaco status` that concern jobs which are not stacks.

#ifndef JACO_COMPOSE_CLI_OTHER_JOBS_H_
#define JACO_COMPOSE_CLI_OTHER_JOBS_H_

#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct OtherJobs {
  std::string text;         // Sections that each begin with an empty line.
  bool are_healthy = true;  // False if one has a problem or is not assessed.
};

// Describes the jobs in `stubs`, which is the list of the client's namespace,
// and names the jobs of other namespaces that have problems.
OtherJobs DescribeOtherJobs(jobs::cli::JobClient& client,
                            const cmd::Json& stubs);

// Prints what `jaco job status` prints, and with `watch` again after each
// change. Returns the exit code.
int ShowOtherJob(jobs::cli::JobClient& client, const std::string& id,
                 bool watch);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_OTHER_JOBS_H_
