// Starts the jacod of a host that is about to become a member.

#ifndef JACO_CLUSTER_CLI_SSH_NEW_SERVER_H_
#define JACO_CLUSTER_CLI_SSH_NEW_SERVER_H_

#include "absl/status/status.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/ssh/managed_host.h"

namespace jaco::cmd {

// Unless `peer` is null or the host's settings choose its addresses, also makes
// the host advertise one that `peer` can reach, or fails if it has none.
absl::Status StartNewServer(CliSession& session, const ManagedHost& host,
                            const SshHost* peer);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_NEW_SERVER_H_
