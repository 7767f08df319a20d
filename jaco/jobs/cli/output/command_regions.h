// Runs the parts of job commands that concern other regions.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_REGIONS_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_REGIONS_H_

#include <map>
#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/cli/output/command_file.h"
#include "jaco/jobs/cli/output/command_monitor.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// Sends a client's requests to a region for as long as this object exists.
class RegionScope {
 public:
  RegionScope(JobClient* client, const std::string& region)
      : client_(client), before_(client->session().client().region()) {
    client->session().SetRegion(region);
  }
  ~RegionScope() { client_->session().SetRegion(before_); }
  RegionScope(const RegionScope&) = delete;
  RegionScope& operator=(const RegionScope&) = delete;

 private:
  JobClient* const client_;
  const std::string before_;
};

// Sends all further requests to the region that the job file names, unless the
// cluster is not a region. As in Nomad, the file overrides --region.
void UseRegionOfFile(JobClient& client, const LoadedJob& job);

// Returns the regions in a job's `multiregion` block.
std::vector<std::string> RegionsOf(const cmd::Json& job);

// Returns a table with the job's state in each of the regions, or an empty
// string if there are none.
std::string FormatRegions(JobClient& client, const std::string& job_id,
                          const std::vector<std::string>& regions);

// Returns the job's allocations in each of its regions.
std::map<std::string, cmd::Json> AllocationsByRegion(JobClient& client,
                                                     const LoadedJob& job);

// Follows the registration of a multiregion job through one region after the
// other, like FollowEvaluation. `answer` is the registration's response.
// Returns the first exit code that is not 0.
int FollowRegions(JobClient& client, const LoadedJob& job,
                  const cmd::Json& answer,
                  std::map<std::string, cmd::Json> before, WaitScope concern);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_REGIONS_H_
