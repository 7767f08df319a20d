// Classifies the mounts of a container.

#ifndef JACO_JOBS_MODEL_MOUNTS_H_
#define JACO_JOBS_MODEL_MOUNTS_H_

#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs {

// Returns true if the options of a network share may contain a password.
bool MayHavePassword(absl::string_view options);

// Returns true for an entry of `volumes` such as "data:/data". In Docker that
// is a named volume, but in a job it is a new directory that is deleted with
// the allocation.
bool LooksLikeNamedVolume(const Task& task, const Mount& mount);

// Returns the paths of the node that the group mounts for writing.
std::set<std::string> WrittenHostPaths(const Group& group);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_MOUNTS_H_
