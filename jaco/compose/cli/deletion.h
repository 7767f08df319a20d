// Implements `jaco delete`.

#ifndef JACO_COMPOSE_CLI_DELETION_H_
#define JACO_COMPOSE_CLI_DELETION_H_

#include <string>

#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct DeleteOptions {
  std::string deployment;
  bool wait = false;
  bool volumes = false;
};

// Deletes the deployment's job and secrets. Returns the exit code.
int DeleteComposed(jobs::cli::JobClient& client, const DeleteOptions& options);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_DELETION_H_
