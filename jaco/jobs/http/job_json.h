// Encodes jobs for Nomad's API. All rows must come from `tables`.

#ifndef JACO_JOBS_HTTP_JOB_JSON_H_
#define JACO_JOBS_HTTP_JOB_JSON_H_

#include <string>
#include <vector>

#include "jaco/jobs/http/job_credentials.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs::http {

// Encodes a version without its credentials.
std::string EncodeJob(const JobTables& tables, const JobVersion& version);
// Encodes the current version. For a periodic job, includes the next launch and
// the last skipped launch.
std::string EncodeCurrentJob(const Jobs& jobs, const JobRecord& job,
                             Credentials credentials);
// Encodes an entry of the job list.
std::string EncodeJobStub(const JobTables& tables, const JobRecord& job,
                          bool with_meta);
std::string EncodeJobSummary(const JobTables& tables, const JobRecord& job);
// Encodes the versions, newest first. Each diff compares a version with
// `base`, or with the next older version if `base` is null.
std::string EncodeJobVersions(const JobTables& tables, const JobRecord& job,
                              bool with_diffs, const JobVersion* base,
                              Credentials credentials);
std::string EncodeSubmission(const JobVersion& version);

// Encodes a job that is not registered.
std::string EncodeParsedJob(const Job& job, bool shows_namespace,
                            bool shows_region);
std::string EncodeValidation(const std::vector<std::string>& problems,
                             const std::vector<std::string>& warnings);
std::string EncodePlan(const Jobs& jobs, const Job& job,
                       const DryRunResult& dry_run, bool with_diff,
                       std::vector<std::string> warnings,
                       Credentials credentials);

// Encodes the response to any change of a job or an allocation.
std::string EncodeJobOutcome(const Outcome& outcome,
                             const std::vector<std::string>& warnings);

struct SearchMatches {
  std::string context;  // For example, "allocs".
  std::vector<std::string> ids;
  bool truncated = false;
};
std::string EncodeSearch(const std::vector<SearchMatches>& matches);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_JOB_JSON_H_
