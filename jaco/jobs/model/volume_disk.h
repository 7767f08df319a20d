// Whether a node has the disk that holds its volumes. The state machine must
// not depend on this, because older servers ignore the attribute.

#ifndef JACO_JOBS_MODEL_VOLUME_DISK_H_
#define JACO_JOBS_MODEL_VOLUME_DISK_H_

#include <string>

#include "absl/strings/string_view.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::jobs {

// A node has this attribute only while that disk is not mounted.
inline constexpr absl::string_view kVolumeDiskError =
    "unique.storage.volume_disk_error";

// Returns why the node cannot create volumes and what to do, or an empty
// string.
inline std::string VolumeDiskErrorOf(const Host& host) {
  const std::string* error =
      FindValue(host.facts().attributes(), kVolumeDiskError);
  return error == nullptr ? "" : *error;
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_VOLUME_DISK_H_
