#ifndef JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_
#define JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_

#include "absl/status/statusor.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {
class KvService;
}  // namespace jaco::server

namespace jaco::jobs {

// Returns the blob of an agent's `blob_read`, or why the agent cannot read it.
// The call's `secret` must already be hashed.
absl::StatusOr<Blob> FindReadableBlob(const JobTables& tables,
                                      const AgentCall& call);

// Responds to such a call from this server's own store.
void ServeBlobRead(server::NodeHandle* node, server::KvService* keys,
                   AgentCall call, server::Reply<Work> reply);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_
