// The rules that every job in the replicated state keeps.

#ifndef JACO_JOBS_VALIDATE_H_
#define JACO_JOBS_VALIDATE_H_

#include <string>
#include <vector>

#include "jaco/jobs/command.pb.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs {

// All that is wrong with a job whose defaults are filled in, a sentence each;
// empty for a good one. The state machine asks this, so a change of the rules
// needs a feature level.
std::vector<std::string> ProblemsOf(const Job& job);

// The powers that the job needs of the one who submits it.
Powers PowersFor(const Job& job);

// The problems in Nomad's form: "1 error occurred:\n\t* ...\n\n".
std::string DescribeProblems(const std::vector<std::string>& problems);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_VALIDATE_H_
