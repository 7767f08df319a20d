// A compose file and its overlay, jaco.yaml, as a job. docs/manual/compose.md
// has the keys.

#ifndef JACO_JOBS_COMPOSE_COMPOSE_H_
#define JACO_JOBS_COMPOSE_COMPOSE_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/job.pb.h"

namespace jaco::jobs {

struct ComposeFiles {
  std::string overlay;  // empty: there is none, and the job is named "compose"
  std::string compose;  // empty: the one beside the overlay
  // The bytes at a path; not_found when there is no such file.
  std::function<absl::StatusOr<std::string>(const std::string& path)> read;
};

struct ComposedJob {
  Job job;  // ProblemsOf has found nothing
  std::vector<std::string> warnings;
  std::set<std::string> hosts;  // that the overlay names
};

// validation_failed has all problems of the files, a line each, as
// "compose.yml:12: ...". A file that is no YAML gives parse_failed; too_large;
// and the errors of `read`.
absl::StatusOr<ComposedJob> ReadCompose(const ComposeFiles& files);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_COMPOSE_COMPOSE_H_
