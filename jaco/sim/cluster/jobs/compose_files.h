// Random Compose files, and the jobs that the production loader makes of them.

#ifndef JACO_JACO_SIM_CLUSTER_JOBS_COMPOSE_FILES_H_
#define JACO_JACO_SIM_CLUSTER_JOBS_COMPOSE_FILES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/sim/checkers/findings.h"

namespace jaco::sim {

inline constexpr char kComposeStackId[] = "stack";
// The program of this image exits when its work is done.
inline constexpr char kWorkImage[] = "registry.test/work:1";

// Returns a file with a few services on the mesh, which have dependencies,
// health checks, published ports and one-shot work. Files of the same `shape`
// differ only in programs and numbers of replicas.
std::string DrawComposeStack(uint64_t shape, Prng& prng);

// Returns a file with one service that mounts each volume NAME at /NAME.
std::string ComposeFileWithVolumes(const std::string& name,
                                   const std::vector<std::string>& volumes);

// Translates the file for agents with feature level 10 if `keeps_data` is set,
// and shortens the job's timeouts to seconds. Reports job_file and returns an
// empty job if the file is refused.
jobs::Job JobOfComposeFile(const std::string& text, bool keeps_data,
                           Findings& findings);

}  // namespace jaco::sim

#endif  // JACO_JACO_SIM_CLUSTER_JOBS_COMPOSE_FILES_H_
