// Deploys the paths of a project that services mount for writing.

#ifndef JACO_COMPOSE_CLI_BINDS_DEPLOY_H_
#define JACO_COMPOSE_CLI_BINDS_DEPLOY_H_

#include <set>
#include <string>

#include "jaco/compose/compose.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

// Imports the new ones of `composed.binds`, uploads the local changes of the
// others, and completes their mounts. Also records the stack's origin. A dry
// run only changes the job. The services `left_alone` stay as they are
// deployed. Returns false after printing an error.
bool DeployBinds(jobs::cli::JobClient& client, const cmd::Json& deployed,
                 bool dry_run, const std::set<std::string>& left_alone,
                 ComposedJob& composed);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_BINDS_DEPLOY_H_
