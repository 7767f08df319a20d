// Buffers a streamed archive for clients that need it in one piece.

#ifndef JACO_OPS_BACKUP_GATHERING_H_
#define JACO_OPS_BACKUP_GATHERING_H_

#include "jaco/ops/backup/backup_api.h"
#include "jaco/server/api.h"

namespace jaco::server {

// Returns a reply that collects the parts and passes them to `reply` as one
// archive with its digest. If they exceed kArchiveBytesMax, `reply` gets the
// beginning as `archive` and the rest as `parts`.
Reply<ArchiveResponse> BufferArchive(Reply<ArchiveResponse> reply);

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_GATHERING_H_
