// The part of `jaco compose up` that follows the services in the foreground.

#ifndef JACO_COMPOSE_CLI_SERVICES_ATTACHMENT_H_
#define JACO_COMPOSE_CLI_SERVICES_ATTACHMENT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct AttachOptions {
  std::string exit_code_from;       // A service.
  std::optional<uint64_t> timeout;  // As DeployedStack::Timeout.
  bool aborts_on_exit = false;
  bool aborts_on_failure = false;
  bool timestamps = false;
  bool no_prefix = false;
  bool no_color = false;
};

// Prints the logs of `groups` until their containers have exited. SIGINT and
// SIGTERM stop the services. `before` is the job from before the change, or
// null. Returns the exit code.
int AttachToServices(jobs::cli::JobClient& client, const std::string& stack,
                     const cmd::Json& before, const GroupNames& groups,
                     const AttachOptions& options);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_ATTACHMENT_H_
