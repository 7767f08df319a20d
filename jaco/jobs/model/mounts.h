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

// Removes ".", ".." and extra slashes from an absolute path.
std::string WithoutDots(absl::string_view path);
// Returns true if the absolute `path` is `directory` or is below it.
bool IsWithin(absl::string_view path, absl::string_view directory);
// Returns true for a path that every node has, and that holds no data of a job.
bool IsSystemPath(absl::string_view path);

// Returns the paths of the node that the group mounts for writing.
std::set<std::string> WrittenHostPaths(const Group& group);
// Returns those that may have data which another group could take over, without
// redundant slashes and dots.
std::set<std::string> WrittenDataPaths(const Group& group);
// Returns true if one of `places` is `place`, contains it or is inside it. A
// place is such a path, or the name of a volume.
bool HasOverlap(const std::set<std::string>& places, absl::string_view place);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_MOUNTS_H_
