// Implements `jaco delete`.

#ifndef JACO_COMPOSE_CLI_DELETION_H_
#define JACO_COMPOSE_CLI_DELETION_H_

#include <optional>
#include <set>
#include <string>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::compose::cli {

struct DeleteOptions {
  std::string deployment;
  bool wait = false;
  bool volumes = false;
  // If set, the sources of the volumes to delete instead of DataVolumesOf.
  std::optional<std::set<std::string>> sources = {};
};

// Returns the sources of the job's volumes, except those of bind mounts.
std::set<std::string> DataVolumesOf(const cmd::Json& job);

// The next two functions return false after printing an error.

// Checks that the token may delete the volumes of `sources`, if there are any.
bool MayDeleteVolumes(jobs::cli::JobClient& client,
                      const std::set<std::string>& sources);
// Deletes the volumes of `sources` that a placement has created.
bool DeleteVolumes(jobs::cli::JobClient& client,
                   const std::set<std::string>& sources);

// Deletes the deployment's job, runs, schedules and secrets. Returns the exit
// code.
int DeleteComposed(jobs::cli::JobClient& client, const DeleteOptions& options);

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_DELETION_H_
