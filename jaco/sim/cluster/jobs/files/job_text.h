// Writes a job document as HCL, JSON or YAML, with random spelling.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_JOB_TEXT_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_JOB_TEXT_H_

#include <boost/json/value.hpp>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/jobs/files/job_document.h"

namespace jaco::sim {

struct JobText {
  std::string source;
  std::string variables = {};  // A variable file, which only HCL can have.
};

JobText WriteJobHcl(const JobSetting& job, Prng& prng);
boost::json::value WriteJobJson(const JobSetting& job, Prng& prng);
std::string WriteJobYaml(const JobSetting& job, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_JOB_TEXT_H_
