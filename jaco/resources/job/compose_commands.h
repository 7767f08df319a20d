// The commands for deployments: jobs that are made of compose files.

#ifndef JACO_RESOURCES_JOB_COMPOSE_COMMANDS_H_
#define JACO_RESOURCES_JOB_COMPOSE_COMMANDS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "jaco/cmd/command_line.h"
#include "jaco/resources/job/command_answer.h"
#include "jaco/resources/job/command_client.h"

namespace jaco::cmd {

// apply, validate, status, logs, rollback and delete.
void AddComposeCommands(CommandLine& line);
// The part of them that only looks.
void AddComposeViewCommands(CommandLine& line);

bool IsComposed(const Json& job);
// The job of that name, if it is made of a compose file.
std::optional<Json> FindComposed(JobClient& client, const std::string& name);
// Revisions count from 1, and the versions of a job from 0.
inline int64_t RevisionOf(const Json& version) { return version.Number() + 1; }

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMPOSE_COMMANDS_H_
