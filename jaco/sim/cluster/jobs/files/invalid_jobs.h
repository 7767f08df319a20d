// Job files that the servers must refuse.

#ifndef JACO_SIM_CLUSTER_JOBS_FILES_INVALID_JOBS_H_
#define JACO_SIM_CLUSTER_JOBS_FILES_INVALID_JOBS_H_

#include <cstddef>
#include <string>

#include "jaco/sim/cluster/jobs/files/job_text.h"

namespace jaco::sim {

// No job with this ID may ever exist.
inline constexpr char kInvalidJobId[] = "invalid";

struct InvalidJob {
  JobText text;
  std::string reason;  // A part of the error message.
};

size_t InvalidJobCount();
// Requires `number` < InvalidJobCount().
InvalidJob InvalidJobAt(size_t number);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_FILES_INVALID_JOBS_H_
