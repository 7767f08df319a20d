// Fills in a context from a cluster's hosts and from its API.

#ifndef JACO_CLUSTER_CLI_SSH_CONTEXT_SETUP_H_
#define JACO_CLUSTER_CLI_SSH_CONTEXT_SETUP_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/context_file.h"
#include "jaco/cluster/cli/ssh/managed_host.h"

namespace jaco::cmd {

// Returns the saved context `name`, or a new one that has only that name.
absl::StatusOr<Context> SavedOrNewContext(const CliWorld& world,
                                          const std::string& name);
// Returns the context that chose the servers of `session`. Fails if there is
// none, or if the session is for another region.
absl::StatusOr<Context> ContextOfSession(const CliSession& session);
absl::Status SaveContext(const CliWorld& world, const Context& context);
absl::Status MakeContextCurrent(const CliWorld& world, const std::string& name);
// Warns if a variable keeps commands from using the current context `name`.
void WarnIfContextIsOverridden(CliSession& session, const std::string& name);

// Sends a request to the cluster of `context` and returns the response.
absl::StatusOr<Json> CallContext(const CliWorld& world, const Context& context,
                                 const CliSession::Request& request);

// Sets the context's servers to the members in `status`, a cluster status.
// Looks for the API of each new member at the port of a known one.
void UpdateContextServers(const Json& status, Context& context);

// Records the host, which is a member, in the context. `health` is from
// kHealthScript. Warns if this machine cannot reach the host's API.
void AddHostToContext(CliSession& session, const ManagedHost& host,
                      const HostReport& health, Context& context);

// Logs in to the first server of the context that is a running member. Returns
// null if the context has no SSH destination.
absl::StatusOr<std::unique_ptr<SshHost>> ConnectToMember(
    CliSession& session, const Context& context);

absl::Status FetchCaCert(const ManagedHost& host, Context& context);

// Keeps the context's token if the cluster accepts it, and otherwise issues one
// on `host`. Then updates the servers and saves the context. Fails if this
// machine reaches no server.
absl::Status FinishContext(CliSession& session, const ManagedHost& host,
                           Context& context);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_CONTEXT_SETUP_H_
