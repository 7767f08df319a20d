// Jobs as Nomad's API shows them. All rows are those of `tables`.

#ifndef JACO_RESOURCES_JOB_JOB_JSON_H_
#define JACO_RESOURCES_JOB_JOB_JSON_H_

#include <string>
#include <vector>

#include "jaco/jobs/forecast.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/jobs/jobs.h"

namespace jaco::net {

std::string EncodeJob(const jobs::JobTables& tables,
                      const jobs::JobVersion& version);
// The version in force; a periodic job shows its launches, too.
std::string EncodeCurrentJob(const server::Jobs& jobs,
                             const jobs::JobRecord& job);
// An element of the list of jobs.
std::string EncodeJobStub(const jobs::JobTables& tables,
                          const jobs::JobRecord& job, bool with_meta);
std::string EncodeJobSummary(const jobs::JobTables& tables,
                             const jobs::JobRecord& job);
// The newest version comes first; a diff leads to its version from the next.
std::string EncodeJobVersions(const jobs::JobTables& tables,
                              const jobs::JobRecord& job, bool with_diffs);
std::string EncodeSubmission(const jobs::JobVersion& version);

// A job that is not registered.
std::string EncodeParsedJob(const jobs::Job& job);
std::string EncodeValidation(const std::vector<std::string>& problems,
                             const std::vector<std::string>& warnings);
std::string EncodePlan(const server::Jobs& jobs, const jobs::Job& job,
                       const jobs::Forecast& forecast, bool with_diff,
                       const std::vector<std::string>& warnings);

// The answer to any change of a job or an allocation.
std::string EncodeJobOutcome(const jobs::Outcome& outcome,
                             const std::vector<std::string>& warnings);

struct SearchMatches {
  std::string context;  // as "allocs"
  std::vector<std::string> ids;
  bool truncated = false;
};
std::string EncodeSearch(const std::vector<SearchMatches>& matches);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_JOB_JSON_H_
