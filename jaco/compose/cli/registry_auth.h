// Lets nodes pull a deployment's images with the user's registry logins.

#ifndef JACO_COMPOSE_CLI_REGISTRY_AUTH_H_
#define JACO_COMPOSE_CLI_REGISTRY_AUTH_H_

#include "jaco/compose/cli/secret_store.h"
#include "jaco/jobs/client/command_client.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose::cli {

// Puts the logins for the job's registries into `store`. The agents can read
// them, but neither the job nor its containers have them. Returns false after
// printing an error.
bool SendRegistryLogins(jobs::cli::JobClient& client, SecretStore& store,
                        jobs::Job& job);

// Keeps the logins that the current revision uses, and names those that the
// user could send.
void KeepRegistryLogins(jobs::cli::JobClient& client, const SecretStore& store,
                        jobs::Job& job);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_REGISTRY_AUTH_H_
