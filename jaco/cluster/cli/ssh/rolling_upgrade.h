// `jaco cluster upgrade`.

#ifndef JACO_CLUSTER_CLI_SSH_ROLLING_UPGRADE_H_
#define JACO_CLUSTER_CLI_SSH_ROLLING_UPGRADE_H_

#include "absl/time/time.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/ssh/host_setup.h"

namespace jaco::cmd {

// Installs the package on one server at a time, and on the leader last. Stops
// if the cluster is not healthy within `timeout`, before or after any host.
// Without `options.hosts`, upgrades all servers of the session's context.
// Prints the result and returns the exit code.
int UpgradeOverSsh(CliSession& session, const HostOptions& options,
                   absl::Duration timeout);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_ROLLING_UPGRADE_H_
