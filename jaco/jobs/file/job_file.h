// Jobs as people write them: Nomad's HCL, its JSON, and YAML of that shape.

#ifndef JACO_JOBS_FILE_JOB_FILE_H_
#define JACO_JOBS_FILE_JOB_FILE_H_

#include <boost/json/value.hpp>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/job.pb.h"
#include "jaco/jobs/rows.pb.h"

namespace jaco::jobs {

// A job with all defaults filled in. ProblemsOf (validate.h) has not seen it.
struct ReadJob {
  Job job;
  // Settings that are harmless and have no effect here, a sentence each.
  std::vector<std::string> warnings;
  std::string format;  // hcl2, json or yaml
};

// Values for the variables of HCL; later members win.
struct JobVariables {
  std::map<std::string, std::string> from_environment;  // unknown ones are fine
  struct File {
    std::string name;
    std::string bytes;
  };
  std::vector<File> files;
  std::map<std::string, std::string> flags;
};

// Reads a file in any of the three forms and any encoding of DecodeText. `name`
// is for messages, and a hint at the form. parse_failed, as "web.nomad:12:
// ...", also for all that is not known or not supported yet; too_large.
absl::StatusOr<ReadJob> ReadJobFile(absl::string_view name,
                                    absl::string_view bytes,
                                    const JobVariables& variables = {});

// Reads the object that a client of Nomad sends as "Job". parse_failed, with
// the path of the member; too_large when it is nested too deep.
absl::StatusOr<ReadJob> JobFromJson(const boost::json::value& value);

// The job as Nomad's API has it, without the members that are the servers'
// (Version, Status, Stop, indexes). JobFromJson gives the same job back, and
// refuses a child.
boost::json::object JobToJson(const Job& job);

// The "Diff" of Nomad's plan and of its list of versions. Either side may be
// null, for a job that is added or deleted. Tasks and groups carry the
// annotations "forces create/destroy update" and "forces in-place update", and
// parts that are added or deleted "forces create" and "forces destroy". The
// "Updates" of groups are left to the caller.
boost::json::object JobDiff(const Job* before, const Job* after);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_FILE_JOB_FILE_H_
