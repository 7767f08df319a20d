// Decides whether a command uses a context, and which one.

#ifndef JACO_CLI_CONTEXT_CHOICE_H_
#define JACO_CLI_CONTEXT_CHOICE_H_

#include "absl/status/status.h"
#include "jaco/cli/api_client.h"
#include "jaco/cli/cli_world.h"
#include "jaco/cli/context_file.h"

namespace jaco::cmd {

// Points `options` at the servers of `context`, with its credentials.
void ApplyContext(const Context& context, ApiClientOptions* options);

// Applies a context to `options` unless they select a server in another way.
// The first of these decides: the flags, $JACO_SERVER and $JACO_SOCKET,
// $JACO_CONTEXT, and the current context. The context file is read only if it
// is needed. Fails if the flags contradict each other, or if the chosen context
// is unknown or unfinished.
absl::Status ChooseContext(const CliWorld& world, ApiClientOptions* options);

}  // namespace jaco::cmd

#endif  // JACO_CLI_CONTEXT_CHOICE_H_
