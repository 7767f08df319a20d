// The steps that setting up and upgrading a host have in common.

#ifndef JACO_CLUSTER_CLI_SSH_MANAGED_HOST_H_
#define JACO_CLUSTER_CLI_SSH_MANAGED_HOST_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cluster/cli/ssh/host_package.h"
#include "jaco/cluster/cli/ssh/host_report.h"
#include "jaco/cluster/cli/ssh/ssh_host.h"

namespace jaco::cmd {

struct ManagedHost {
  std::unique_ptr<SshHost> ssh;
  HostReport facts;  // From kFactsScript.
  std::string name;  // The node name.
  // ChoosePackage sets these.
  const HostPackage* package = nullptr;
  HostReport comparison;  // From kComparePackageScript.
  // For a node without a server: the server that describes the cluster.
  const SshHost* observer = nullptr;

  bool runs_package() const { return comparison.Has("running"); }
};

// Prints a line of progress on standard error.
void TellProgress(CliSession& session, const ManagedHost& host,
                  absl::string_view text);

// Connects to each host and calls `check`, which must change nothing. If any
// host fails, the error describes all that have failed.
absl::StatusOr<std::vector<ManagedHost>> CheckHosts(
    CliSession& session, const std::vector<std::string>& destinations,
    absl::FunctionRef<absl::Status(ManagedHost&)> check);

// Finds the package for the host. Fails if the host's system or architecture
// does not fit it, or if a newer version is installed. Changes nothing.
absl::Status ChoosePackage(PackageSource& source, ManagedHost& host);

// Installs the chosen package, unless the host runs it already.
absl::Status InstallPackage(CliSession& session, const ManagedHost& host);

// Runs kHealthScript on the host's observer, if it has one, and on the host.
absl::StatusOr<HostReport> ReadHealth(const ManagedHost& host);

// Calls ReadHealth until `why_not` returns an empty string for its report,
// and returns that report. Returns timeout with the last reason after `limit`.
absl::StatusOr<HostReport> AwaitHost(
    CliSession& session, const ManagedHost& host, absl::Duration limit,
    absl::FunctionRef<std::string(const HostReport&)> why_not);

// Returns `status` with `text` as a further line of its message.
absl::Status WithAdvice(const absl::Status& status, absl::string_view text);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_MANAGED_HOST_H_
