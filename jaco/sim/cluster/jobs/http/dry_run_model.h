// Predicts the response to a request that plans or validates a job.

#ifndef JACO_SIM_CLUSTER_JOBS_HTTP_DRY_RUN_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_HTTP_DRY_RUN_MODEL_H_

#include <boost/json/value.hpp>
#include <string>

#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::sim {

// Checks the counts, placement failures and diff of a plan that was computed
// from `tables`. Returns a violation, or an empty string.
std::string CheckDryRun(const jobs::JobTables& tables, const jobs::Job& job,
                        const boost::json::value& response);

// Checks that the response warns about exactly the ignored keys of the
// submitted job. Returns a violation, or an empty string.
std::string CheckJobWarnings(const boost::json::value& job,
                             const boost::json::value& response);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_HTTP_DRY_RUN_MODEL_H_
