// An archive in parts, for clients that need it whole.

#ifndef JACO_RESOURCES_BACKUP_GATHERING_H_
#define JACO_RESOURCES_BACKUP_GATHERING_H_

#include "jaco/server/api.h"

namespace jaco::server {

// `reply` gets parts as one archive with its digest. Beyond kArchiveBytesMax it
// gets their beginning as `archive`, and the rest as `parts`.
Reply<ArchiveResponse> Gathered(Reply<ArchiveResponse> reply);

}  // namespace jaco::server

#endif  // JACO_RESOURCES_BACKUP_GATHERING_H_
