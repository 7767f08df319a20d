#ifndef JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_
#define JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_

#include "jaco/jobs/model/agent.pb.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

class KvService;

// Responds to the `blob_read` of an agent from this server's own store. The
// call's `secret` must already be hashed.
void ServeBlobRead(NodeHandle* node, KvService* keys, jobs::AgentCall call,
                   Reply<jobs::Work> reply);

}  // namespace jaco::server

#endif  // JACO_JOBS_SERVICE_UPLOADS_BLOB_READS_H_
