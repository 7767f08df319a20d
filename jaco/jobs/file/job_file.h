// Reads job files in Nomad's HCL, Nomad's JSON, or YAML with the same
// structure.

#ifndef JACO_JOBS_FILE_JOB_FILE_H_
#define JACO_JOBS_FILE_JOB_FILE_H_

#include <boost/json/value.hpp>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::hcl {
class LocalFiles;
}  // namespace jaco::hcl

namespace jaco::jobs {

// A parsed job with all defaults filled in. It has not been validated by
// ValidationErrorsOf (validate.h) yet.
struct ReadJob {
  Job job;
  // One sentence for each setting that is accepted but has no effect.
  std::vector<std::string> warnings;
  std::string format;  // hcl2, json or yaml.
  // If false, the job has no `namespace` key, so the client may choose one.
  bool names_namespace = false;
  // The job has `region = "global"`, which `job` stores as no region.
  bool names_global_region = false;
};

// Values for HCL variables. Later members take precedence.
struct JobVariables {
  // Values from the environment. Names that the job does not declare are
  // ignored.
  std::map<std::string, std::string> from_environment;
  struct File {
    std::string name;
    std::string bytes;
  };
  std::vector<File> files;
  std::map<std::string, std::string> flags;
  // What file() and its relatives read. If null, they are refused.
  const hcl::LocalFiles* local_files = nullptr;
  // If set, this replaces ${NOMAD_REGION} in the names of services, instead of
  // the region that the job names.
  std::string region = {};
};

// Parses a job file in any of the three formats and any encoding that
// DecodeText supports. `name` appears in messages and helps detect the format.
// Fails with too_large, or with parse_failed and a message like
// "web.nomad:12: ...". Unknown and unsupported keys also give parse_failed.
absl::StatusOr<ReadJob> ReadJobFile(absl::string_view name,
                                    absl::string_view bytes,
                                    const JobVariables& variables = {});

// Parses the object that Nomad clients send as "Job". Fails with parse_failed
// and the path of the bad member, or with too_large if it is nested too deeply.
// See JobVariables for `region`.
absl::StatusOr<ReadJob> JobFromJson(const boost::json::value& value,
                                    absl::string_view region = "");

// Returns the job in the format of Nomad's API, without the members that the
// servers maintain (Version, Status, Stop and the indexes). JobFromJson
// converts the result back to the same job, except that it rejects child jobs.
boost::json::object JobToJson(const Job& job);

// Returns the "Diff" object of Nomad's plan and job versions responses. Pass
// null for one side if the job is added or deleted. Changed tasks and groups
// are annotated with "forces create/destroy update" or
// "forces in-place update", and added or deleted ones with "forces create" or
// "forces destroy". The caller fills in each group's "Updates".
boost::json::object JobDiff(const Job* before, const Job* after);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_FILE_JOB_FILE_H_
