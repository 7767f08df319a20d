// Describes how deployments are reached from outside the cluster.

#ifndef JACO_COMPOSE_CLI_ENDPOINTS_H_
#define JACO_COMPOSE_CLI_ENDPOINTS_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// The JSON objects that `jaco status` shows for one deployment.
struct ComposeEndpoints {
  std::vector<cmd::Json> routes;
  std::vector<cmd::Json> ports;
  std::vector<cmd::Json> certificates;
  std::vector<cmd::Json> problems;  // Those of the ingress nodes.
};

// Returns the endpoints of `group`, or of the whole job if `group` is empty.
// Returns nullopt after printing an error.
std::optional<ComposeEndpoints> FetchEndpoints(jobs::cli::JobClient& client,
                                               const cmd::Json& job,
                                               const std::string& group);

// Returns the tables of routes, ports, certificates and ingress problems.
std::string FormatEndpoints(const std::vector<ComposeEndpoints>& all);

// Returns JSON members, each with a leading comma. Empty lists are omitted.
std::string JsonMembersOf(const ComposeEndpoints& endpoints);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_ENDPOINTS_H_
