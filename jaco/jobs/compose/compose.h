// Converts a compose file and its overlay, jaco.yaml, into a job. The supported
// keys are listed in docs/manual/compose.md.

#ifndef JACO_JOBS_COMPOSE_COMPOSE_H_
#define JACO_JOBS_COMPOSE_COMPOSE_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

struct ComposeFiles {
  // The path of the overlay. If empty, there is no overlay and the job is named
  // "compose".
  std::string overlay;
  // The path of the compose file. If empty, the file next to the overlay is
  // used.
  std::string compose;
  // Returns the contents of a file, or not_found if it does not exist.
  std::function<absl::StatusOr<std::string>(const std::string& path)> read;
};

struct ComposedJob {
  Job job;  // Already validated by ValidationErrorsOf.
  std::vector<std::string> warnings;
  std::set<std::string> hosts;  // The nodes that the overlay names.
};

// Reads the files and returns the job. A validation_failed error lists all
// problems, one per line, in the form "compose.yml:12: ...". Also fails with
// parse_failed for invalid YAML, with too_large, and with any error from
// `read`.
absl::StatusOr<ComposedJob> ReadCompose(const ComposeFiles& files);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_COMPOSE_COMPOSE_H_
