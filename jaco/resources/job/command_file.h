// The job file that a command is given.

#ifndef JACO_RESOURCES_JOB_COMMAND_FILE_H_
#define JACO_RESOURCES_JOB_COMMAND_FILE_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/resources/job/command_client.h"

namespace jaco::cmd {

struct JobFileOptions {
  std::string path;                         // "-" is standard input
  std::vector<std::string> variables;       // NAME=VALUE
  std::vector<std::string> variable_files;  // paths
};

// A valid job, as the members of a request have it.
struct LoadedJob {
  std::string id;
  std::string job;         // JSON
  std::string submission;  // JSON; null for a source that is too large to keep
};

// Prints the warnings. nullopt: the errors have been printed.
std::optional<LoadedJob> LoadJob(JobClient& client,
                                 const JobFileOptions& options);

}  // namespace jaco::cmd

#endif  // JACO_RESOURCES_JOB_COMMAND_FILE_H_
