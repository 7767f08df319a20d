// Finds the tags of a job's versions.

#ifndef JACO_JOBS_STATE_VERSION_TAGS_H_
#define JACO_JOBS_STATE_VERSION_TAGS_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

// These return null if there is no such tag.
inline const VersionTag* TagOfVersion(const JobRecord& job, uint64_t index) {
  for (const VersionTag& tag : job.tags()) {
    if (tag.version_index() == index) return &tag;
  }
  return nullptr;
}
inline const VersionTag* TagNamed(const JobRecord& job,
                                  absl::string_view name) {
  for (const VersionTag& tag : job.tags()) {
    if (tag.name() == name) return &tag;
  }
  return nullptr;
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_STATE_VERSION_TAGS_H_
