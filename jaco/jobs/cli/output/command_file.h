// Loads the job file that is passed to a command.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_FILE_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_FILE_H_

#include <optional>
#include <string>
#include <vector>

#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

struct JobFileOptions {
  std::string path;                         // "-" means standard input.
  std::vector<std::string> variables;       // Each is NAME=VALUE.
  std::vector<std::string> variable_files;  // File paths.
};

// A validated job, encoded for use in a request.
struct LoadedJob {
  std::string id;
  std::string job;  // The job as JSON.
  // The job's source text as JSON, or `null` if it is too large to store.
  std::string submission;
  std::string region = {};                // Empty if the file names none.
  std::vector<std::string> regions = {};  // Those of a multiregion job.
};

// Reads and validates the job, and prints any warnings. Returns nullopt after
// printing errors. A namespace in the file becomes the client's namespace.
std::optional<LoadedJob> LoadJob(JobClient& client,
                                 const JobFileOptions& options);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_FILE_H_
