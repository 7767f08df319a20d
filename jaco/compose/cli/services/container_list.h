// Describes the containers of a stack in Docker's terms.

#ifndef JACO_COMPOSE_CLI_SERVICES_CONTAINER_LIST_H_
#define JACO_COMPOSE_CLI_SERVICES_CONTAINER_LIST_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// A replica, a run, or a service that has neither.
struct ListedContainer {
  std::string id;  // Of the allocation. Empty if there is none.
  std::string name, service, image, command, node;
  // created, running, restarting, exited, scheduled or unknown.
  std::string state;
  std::string health;  // healthy, unhealthy or starting. Empty without checks.
  std::string status;  // For people, such as "Up 5m (healthy)".
  int exit_code = 0;
  absl::Time created = absl::InfinitePast();
  std::vector<jobs::IngressPort> ports;
};

// Returns nullopt after printing an error. Each finished run costs two
// requests, so only the latest are listed without `with_old_runs`.
std::optional<std::vector<ListedContainer>> ListContainers(
    jobs::cli::JobClient& client, const DeployedStack& stack,
    bool with_old_runs);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_SERVICES_CONTAINER_LIST_H_
