#ifndef JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_
#define JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_

#include "absl/status/statusor.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

class KvService;

// Returns the blob of an agent's `blob_read`, or why the agent cannot read it.
// The call's `secret` must already be hashed.
absl::StatusOr<jobs::Blob> FindReadableBlob(const jobs::JobTables& tables,
                                            const jobs::AgentCall& call);

// Responds to such a call from this server's own store.
void ServeBlobRead(NodeHandle* node, KvService* keys, jobs::AgentCall call,
                   Reply<jobs::Work> reply);

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_
