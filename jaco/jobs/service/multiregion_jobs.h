// The interface through which routes change a job in several regions.
// jaco/regions/multiregion implements it.

#ifndef JACO_JOBS_SERVICE_MULTIREGION_JOBS_H_
#define JACO_JOBS_SERVICE_MULTIREGION_JOBS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::jobs {

// Errors name the regions that failed, and have the code of the first. Each
// call is safe to repeat. Must be used on the event loop thread.
class MultiregionJobs : public server::Service {
 public:
  static constexpr absl::string_view kName = "multiregion_jobs";

  struct Result {
    Outcome outcome;  // In this region.
    std::vector<std::string> warnings;
    // The evaluation of a registration in each region that has one.
    std::map<std::string, std::string> evaluation_ids;
  };

  // Registers a copy of a valid job in each of its regions, which must include
  // this one, and stops the job in the regions that it no longer lists. Changes
  // nothing unless all of them have accepted the job and the caller.
  virtual void Register(const server::Caller& caller, JobRegister request,
                        server::Reply<Result> reply) = 0;

  // Stops the job in all regions of its last submission that can be reached.
  virtual void Stop(const server::Caller& caller, JobStop request,
                    server::Reply<Result> reply) = 0;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_MULTIREGION_JOBS_H_
