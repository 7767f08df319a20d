#ifndef JACO_SERVER_NODE_FOUNDING_WRITE_H_
#define JACO_SERVER_NODE_FOUNDING_WRITE_H_

#include "jaco/server/node/data_dir.h"
#include "jaco/server/node/founding.h"

namespace jaco::server {

// Returns the initial log of a cluster. Its two entries are the Raft
// configuration and the ClusterInit command.
FoundingWrite FoundingWriteOf(const Founding& founding);

}  // namespace jaco::server

#endif  // JACO_SERVER_NODE_FOUNDING_WRITE_H_
