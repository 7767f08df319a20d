// Garbage-collects the blobs that no job version names.

#ifndef JACO_JOBS_SERVICE_UPLOADS_BLOB_COLLECTOR_H_
#define JACO_JOBS_SERVICE_UPLOADS_BLOB_COLLECTOR_H_

#include <vector>

#include "jaco/base/time.h"
#include "jaco/jobs/model/blob.pb.h"
#include "jaco/jobs/service/uploads/chunk_store.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/node_handle.h"

namespace jaco::jobs {

// Returns `command` in the form that the Raft log takes.
fsm::Command WrapBlobCommand(const BlobCommand& command);

// Proposes to delete the unused blobs that were last opened at least `age` ago,
// if there are any. Any server may call this.
void CollectBlobs(server::NodeHandle& node, Duration age = Duration());

// On the leader, marks unused blobs as deleted, deletes their chunks, and then
// removes their rows. Has no timer while there are no blobs.
class BlobCollector {
 public:
  // `node` must outlive this object.
  BlobCollector(server::NodeHandle* node, ChunkStore chunks);

 private:
  void OnStateMoved();
  bool Look();
  void Sweep();
  void SelectOrphans(const std::vector<ChunkId>& chunks);
  void DeleteNext();

  server::NodeHandle* const node_;
  const ChunkStore chunks_;
  server::LeaderTask task_;
  raft::Term ticking_;
  Instant next_collection_;
  bool sweeping_ = false;
  std::vector<ChunkId> orphans_;  // What the sweep has yet to delete.
  BlobCommand purge_;             // Ends the sweep.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_UPLOADS_BLOB_COLLECTOR_H_
