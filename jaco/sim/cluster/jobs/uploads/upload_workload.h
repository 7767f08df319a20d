// Uploads blobs, runs a job that uses them, and checks that none is lost.

#ifndef JACO_SIM_CLUSTER_JOBS_UPLOADS_UPLOAD_WORKLOAD_H_
#define JACO_SIM_CLUSTER_JOBS_UPLOADS_UPLOAD_WORKLOAD_H_

#include <cstdint>
#include <string>

#include "jaco/fsm/cluster_state.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"
#include "jaco/sim/cluster/jobs/uploads/upload_client.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// Reports upload_lost if a job version names a blob that is not complete.
void CheckUploadsAreKept(const jobs::JobTables& tables, Findings& findings);

// Reports task_upload if a task starts without one of its uploads.
// SimTaskStorage checks their contents.
void CheckUploadsAreInstalled(const jobs::JobTables& tables,
                              const agent::ProcessId& id,
                              const AllocationFiles& files, Findings& findings);

class UploadWorkload {
 public:
  // `state` reflects all committed entries, and is checked after each change.
  // Both arguments must outlive this object.
  UploadWorkload(World& world, fsm::ClusterState& state);

  // Uploads one of a few blobs, and then submits a job that names it. Some
  // clients send wrong data, give up, or are slower than garbage collection.
  void Do(uint64_t draw);
  void Finish() { client_.Stop(); }

 private:
  void Submit(Duration delay, const jobs::Command& command);

  World& world_;
  UploadClient client_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_UPLOADS_UPLOAD_WORKLOAD_H_
