// The commands of a live migration. They return the exit code.

#ifndef JACO_OPS_CLI_LIVE_IMPORT_H_
#define JACO_OPS_CLI_LIVE_IMPORT_H_

#include "jaco/cli/cli_session.h"
#include "jaco/kv/migration/follower.h"
#include "jaco/ops/cli/etcd_client.h"

namespace jaco::cmd {

// Runs `kv import --follow` or `kv import --switch`.
int FollowCluster(CliSession& session, const EtcdAddress& address,
                  const kv::Follower::Options& options);
// Runs `kv unfollow`.
int StopFollowing(CliSession& session);
// Runs `kv freeze`.
int FreezeCluster(CliSession& session, const EtcdAddress& address);

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_LIVE_IMPORT_H_
