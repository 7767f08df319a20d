// Creates and deletes volumes, which involves both the state and an agent.

#ifndef JACO_JOBS_SERVICE_VOLUME_CHANGES_H_
#define JACO_JOBS_SERVICE_VOLUME_CHANGES_H_

#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/server/api.h"

namespace jaco::jobs {

// Stores the volume, asks its agent to create the directory, and replies with
// the stored row. An agent that fails to do so tries again when a task first
// uses the volume. The errors are those of VolumePut.
void PutVolume(Jobs& jobs, const server::Caller& caller, const Volume& volume,
               server::Reply<Volume> reply);

struct VolumeRemoval {
  bool force = false;  // Removes the volume even if its node cannot be reached.
  bool purge = false;  // Erases the data now, not after kDeletedVolumeTime.
};

// Marks a copy as deleted. Below feature level 10, deletes the volume's data
// and then its row. The errors are those of VolumeDelete and Jobs::Send, and
// the call can be repeated after any of them.
void RemoveVolume(Jobs& jobs, const server::Caller& caller,
                  const Volume& volume, VolumeRemoval removal,
                  server::Reply<Outcome> reply);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_VOLUME_CHANGES_H_
