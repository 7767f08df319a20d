// The servers' assessment of jobs, for the CLI's tables.

#ifndef JACO_JOBS_CLI_OUTPUT_COMMAND_HEALTH_H_
#define JACO_JOBS_CLI_OUTPUT_COMMAND_HEALTH_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cli/command_answer.h"
#include "jaco/jobs/cli/output/command_terms.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {

// A response to GET /v1/jobs/health. A report is empty if the server is too old
// or does not respond.
class HealthReport {
 public:
  HealthReport() = default;
  explicit HealthReport(const cmd::Json& response);

  // Fetches the jobs of the client's namespace. `query` is empty or starts
  // with "?".
  static HealthReport Fetch(JobClient& client, const std::string& query = "");
  // Fetches one job with its replicas.
  static HealthReport FetchJob(JobClient& client, const std::string& id);

  const std::vector<cmd::Json>& jobs() const { return jobs_; }
  // These take a job or an allocation in Nomad's format. They return its entry
  // in the report, or a null value.
  cmd::Json OfJob(const cmd::Json& job) const;
  cmd::Json OfAllocation(const cmd::Json& allocation) const;

 private:
  std::vector<cmd::Json> jobs_;
  // Keyed by namespace and ID.
  std::map<std::pair<std::string, std::string>, cmd::Json> by_name_;
  std::map<std::string, cmd::Json> replicas_;
};

// Returns a text such as "degraded (1/2)" for a job's entry in a report.
std::string FormatJobHealth(const cmd::Json& entry);

// Returns a line for each problem in a job's entry, followed by `details`. The
// failing replicas are listed unless `details` mentions them.
std::string FormatJobProblems(const cmd::Json& entry,
                              const std::string& details);

// Prints the outcome for a job whose replicas have all become healthy, which
// its data, its network or a node that is down may contradict. Returns the exit
// code.
int TellJobIsUp(JobClient& client, const std::string& id,
                const JobTerms& terms);

}  // namespace jaco::jobs::cli

#endif  // JACO_JOBS_CLI_OUTPUT_COMMAND_HEALTH_H_
