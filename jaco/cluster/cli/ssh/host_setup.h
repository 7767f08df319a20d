// `jaco cluster init USER@HOST...` and `jaco node add USER@HOST...`.

#ifndef JACO_CLUSTER_CLI_SSH_HOST_SETUP_H_
#define JACO_CLUSTER_CLI_SSH_HOST_SETUP_H_

#include <string>
#include <vector>

#include "jaco/cli/cli_session.h"

namespace jaco::cmd {

struct HostOptions {
  std::vector<std::string> hosts;
  std::string package;  // Empty for the package of the archive.
};

inline constexpr char kPackageHelp[] =
    "Debian package to install (default: the one in jaco's archive)";

// These check all hosts before they change any, and continue where an earlier
// call has stopped. They print their result and return the exit code.

// Creates the cluster and the context `name`, and makes the context current.
int InitClusterOverSsh(CliSession& session, const std::string& name,
                       const HostOptions& options);
// Adds servers to the cluster of the session's context.
int AddHostsOverSsh(CliSession& session, const HostOptions& options);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_HOST_SETUP_H_
