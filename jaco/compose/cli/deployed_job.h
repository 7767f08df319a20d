// Reads the JSON of a deployment's job.

#ifndef JACO_COMPOSE_CLI_DEPLOYED_JOB_H_
#define JACO_COMPOSE_CLI_DEPLOYED_JOB_H_

#include <set>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"

namespace jaco::compose::cli {

// Returns the tasks of all groups. Each is named after its compose service.
std::vector<cmd::Json> ServiceTasksOf(const cmd::Json& job);

// Returns true unless the deployment has exec tasks on the host's network.
bool HasContainers(const cmd::Json& job);

// Returns the sources of the named volumes that the job mounts.
std::set<std::string> NamedVolumesOf(const cmd::Json& job);

// Returns true if one of `sources` stands for the volume `name`. A source may
// contain ${NOMAD_ALLOC_INDEX}.
bool NamesVolume(const std::set<std::string>& sources, const std::string& name);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_DEPLOYED_JOB_H_
