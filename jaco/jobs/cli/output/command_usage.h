// Fetches and formats measured resource usage for the status commands.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_USAGE_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_USAGE_H_

#include <cstdint>
#include <string>

#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Returns, for example, "512 B" or "1.5 GiB".
std::string BinarySize(int64_t bytes);

// These return a table, or a line that says why the agent has not responded.
// The result is empty if nothing runs, if the servers do not measure usage, or
// if the token may not read it.
std::string FetchAllocationUsage(JobClient& client,
                                 const cmd::Json& allocation);
std::string FetchHostUsage(JobClient& client, const cmd::Json& host);
std::string FetchVolumeUsage(JobClient& client, const cmd::Json& volume);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_USAGE_H_
