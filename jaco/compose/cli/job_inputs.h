// Fills in the placeholders of a compose job.

#ifndef JACO_COMPOSE_CLI_JOB_INPUTS_H_
#define JACO_COMPOSE_CLI_JOB_INPUTS_H_

#include "jaco/cli/command_answer.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Reads the secrets into `store`. Returns false after printing an error.
bool AddSecrets(jobs::cli::JobClient& client, SecretStore& store,
                ComposedJob& composed);

// Removes the builds for a dry run, because a build runs commands and pulls
// images. The images get their digests from `deployed`, which may be null.
void SkipBuilds(jobs::cli::JobClient& client, const cmd::Json& deployed,
                ComposedJob& composed);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_JOB_INPUTS_H_
