// Interprets what the scripts of host_scripts.h report about a host.

#ifndef JACO_CLUSTER_CLI_SSH_HOST_REPORT_H_
#define JACO_CLUSTER_CLI_SSH_HOST_REPORT_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_answer.h"

namespace jaco::cmd {

// Lines of the form NAME=VALUE. A missing value reads as empty.
class HostReport {
 public:
  HostReport() = default;
  explicit HostReport(absl::string_view output);

  std::string Text(const std::string& name) const;
  bool Has(const std::string& name) const { return !Text(name).empty(); }
  Json Document(const std::string& name) const;

 private:
  std::map<std::string, std::string> values_;
};

// The following take the report of kFactsScript.

// Returns the ID of the cluster of which the host is a member, or an empty
// string.
std::string MemberClusterId(const HostReport& facts);
// Returns the node ID of a host that runs only an agent, or an empty string.
std::string AgentOnlyNodeId(const HostReport& facts);
// Returns the name that the host has, or will have, in its cluster.
std::string NodeNameOf(const HostReport& facts);
// Fails unless the package can be installed on the host's system.
absl::Status CheckHostSystem(const HostReport& facts);
// Fails unless the host is a member of `cluster_id`, or can become one without
// leaving another cluster. `cluster_id` is empty for a new cluster.
absl::Status CheckHostIsFree(const HostReport& facts,
                             const std::string& cluster_id);

// The following take the report of kHealthScript. They return an empty string
// if all is well, and otherwise the reason.

// Checks the host's server and, if it has one, its agent. For a node without a
// server, the report of a server must precede the node's own.
std::string WhyHostIsNotReady(const HostReport& health);
// Checks the other servers too.
std::string WhyClusterIsUnhealthy(const HostReport& health);
// Returns the cluster's problems of the severity "broken". The keys stay the
// same while a problem lasts, and the values describe it.
std::map<std::string, std::string> BrokenParts(const HostReport& health);
// Returns the servers' record of a node without a server, or null.
Json AgentOnlyNode(const HostReport& health);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_HOST_REPORT_H_
