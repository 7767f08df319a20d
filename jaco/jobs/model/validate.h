// Validates jobs. Every job in the replicated state satisfies these rules.

#ifndef JACO_JOBS_MODEL_VALIDATE_H_
#define JACO_JOBS_MODEL_VALIDATE_H_

#include <string>
#include <vector>

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

// Returns one sentence for each problem in `job`, or nothing if the job is
// valid. The job's defaults must be filled in. The state machine calls this
// function, so changing the rules requires a new feature level. Below level
// 8, a job must also pass WhyLevel8IsNeeded (requirements.h).
std::vector<std::string> ValidationErrorsOf(const Job& job);

// Returns the capabilities that a client needs in order to submit the job.
Capabilities RequiredCapabilities(const Job& job);

// Formats problems the way Nomad does: "1 error occurred:\n\t* ...\n\n".
std::string DescribeProblems(const std::vector<std::string>& problems);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VALIDATE_H_
