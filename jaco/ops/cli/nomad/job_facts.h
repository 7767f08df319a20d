// What an import needs to know about a job in the JSON of Nomad's API.

#ifndef JACO_OPS_CLI_NOMAD_JOB_FACTS_H_
#define JACO_OPS_CLI_NOMAD_JOB_FACTS_H_

#include <string>
#include <vector>

#include "jaco/cli/command_answer.h"

namespace jaco::cmd::nomad {

// Returns true if the job is stopped, or is a batch job that has finished.
bool IsIdle(const Json& job);

// Names the volumes, host paths and sticky disks that the job uses.
std::vector<std::string> DataOf(const Json& job);

// Names what a plan's "Diff" changes, apart from whether the job is stopped.
// Values are left out, because they may be secret. Returns an empty string if
// nothing changes.
std::string DifferenceOfJobs(const Json& diff);

}  // namespace jaco::cmd::nomad

#endif  // JACO_OPS_CLI_NOMAD_JOB_FACTS_H_
