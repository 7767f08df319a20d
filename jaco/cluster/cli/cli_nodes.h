// `jaco node list` and `jaco server members`.

#ifndef JACO_CLUSTER_CLI_CLI_NODES_H_
#define JACO_CLUSTER_CLI_CLI_NODES_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/server/api.h"

namespace jaco::cmd {

// Print, and return the exit code. The nodes are those that the server knows: a
// server that is no member, or not yet, is an error.
int ListNodes(CliSession& session);
int ListServers(CliSession& session);

// Returns the name of the server's region, or an empty string if the cluster is
// not a region or the server does not say.
std::string RegionOfServer(CliSession& session);

// Why this is no list of a cluster's nodes; OK if it is one.
absl::Status CheckKnowsNodes(const server::StatusResponse& status);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_CLI_NODES_H_
