// Random nodes, jobs and volume commands for worlds with `containers`.

#ifndef JACO_SIM_CLUSTER_JOBS_CONTAINERS_CONTAINER_JOBS_H_
#define JACO_SIM_CLUSTER_JOBS_CONTAINERS_CONTAINER_JOBS_H_

#include <cstdint>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {

inline bool HasContainers(const SwarmOptions& options) {
  return options.containers && !options.job_files;
}

// Adds drivers, cores, static volumes, networks and a pool. The first node
// supports everything.
void AddContainerFacts(uint32_t number, jobs::HostFacts& facts, Prng& prng);

// Returns the key of a generated job. One job has its own namespace.
std::string ContainerJobKey(const std::string& id);

// Adds random features to a job from `DrawJob`. The first task of each group
// stays a main task.
void AddContainerFeatures(const jobs::JobTables& tables, jobs::Job& job,
                          Prng& prng);
// Sometimes changes a feature, and makes a job valid again after `Vary`.
void VaryContainerFeatures(jobs::Job& job, Prng& prng);

// Returns a command that creates or deletes a volume, or deletes a claim.
jobs::Command DrawVolumeCommand(const jobs::JobTables& tables, Prng& prng);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_CONTAINERS_CONTAINER_JOBS_H_
