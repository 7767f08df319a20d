// The kinds of work that a worker does. Each fills in the worker's result.

#ifndef JACO_AGENT_COPIER_STEPS_H_
#define JACO_AGENT_COPIER_STEPS_H_

#include <string>

#include "absl/status/status.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/repository.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {

absl::Status PullVolumes(Worker& worker);  // For a MOVE or a REFRESH.

absl::Status BackUpVolumes(Worker& worker, Repository& repository);
absl::Status BackUpCluster(Worker& worker, Repository& repository);
absl::Status RestoreVolumes(Worker& worker, Repository& repository);
absl::Status ListBackups(Worker& worker, Repository& repository);
absl::Status CheckBackups(Worker& worker, Repository& repository);
absl::Status PruneBackups(Worker& worker, Repository& repository);

// Returns true if the grant covers a request by the owner of `peer_key`.
bool Permits(const jobs::VolumeGrant& grant, const std::string& peer_key,
             const PeerRequest& request);
// Serves one request of another node.
absl::Status ServePeer(Worker& worker, env::Descriptor connection);

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_STEPS_H_
