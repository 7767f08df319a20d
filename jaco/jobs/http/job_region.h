// Decides in which regions a submitted job belongs, and completes it there.

#ifndef JACO_JOBS_HTTP_JOB_REGION_H_
#define JACO_JOBS_HTTP_JOB_REGION_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/net/api/route.h"

namespace jaco::jobs::http {

// Returns the region that must serve a request to register, plan or validate a
// job, or an empty string for this one.
std::string RegionOfJobRequest(const net::RouteCall& call,
                               const JobRequest& request);

// Returns validation_failed if a valid job has a `multiregion` block although
// `region` is empty, is another region's copy, or lacks the block with which it
// runs in other regions.
absl::Status CheckMultiregionBlock(const JobTables& tables,
                                   absl::string_view region, const Job& job);

// Turns a valid job into the one that this cluster would store. `region` is
// empty if the cluster is not a region. A multiregion job must list it.
void CompleteJob(const Jobs& jobs, absl::string_view region, Job& job,
                 std::vector<std::string>& warnings);

// Names the regions in which registering the job would stop it.
void WarnOfDroppedRegions(const JobTables& tables, const Job& job,
                          std::vector<std::string>& warnings);

// Registers a valid multiregion job in all its regions, and responds.
void RegisterInRegions(net::RouteCall call, JobRegister request,
                       std::vector<std::string> warnings);
// Stops a multiregion job in all its regions, and responds.
void StopInRegions(net::RouteCall call, JobStop request);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_JOB_REGION_H_
