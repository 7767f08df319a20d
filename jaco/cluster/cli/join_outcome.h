#ifndef JACO_CLUSTER_CLI_JOIN_OUTCOME_H_
#define JACO_CLUSTER_CLI_JOIN_OUTCOME_H_

#include <string>

#include "jaco/cli/cli_session.h"

namespace jaco::cmd {

// Waits until a server whose join was accepted is a ready member, for at most
// CliWorld::retry_for. Returns the message to print: either that the server has
// joined, or that it was admitted and how to follow its progress.
std::string AwaitMembership(CliSession& session);

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_JOIN_OUTCOME_H_
