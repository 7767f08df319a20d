// Copies files between this host and a container, by the rules of `docker cp`.

#ifndef JACO_JOBS_CLI_EXEC_COPY_H_
#define JACO_JOBS_CLI_EXEC_COPY_H_

#include <string>

#include "jaco/jobs/cli/exec_commands.h"

namespace jaco::jobs::cli {

struct CopyRequest {
  // "-" stands for a tar archive on standard input or output.
  std::string local_path;
  std::string container_path;
  bool keeps_owners = false;
  bool follows_link = false;
};

// Both functions print any error and return the exit code.
int CopyToContainer(JobClient& client, const RunningTask& task,
                    const CopyRequest& request);
int CopyFromContainer(JobClient& client, const RunningTask& task,
                      const CopyRequest& request);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_EXEC_COPY_H_
