#ifndef JACO_OPS_BACKUP_ETCD_SNAPSHOT_STREAM_H_
#define JACO_OPS_BACKUP_ETCD_SNAPSHOT_STREAM_H_

#include <memory>
#include <string>

#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// Returns an etcd database with the keys of the multi-part `archive`, and with
// the current users and roles of `node`, which must outlive the result.
//
// The first bytes arrive only after the whole archive has been sorted by
// revision. That runs in slices on the snapshot lane, and may use a temporary
// file in the data directory. If the disk lacks space for that file, the first
// read fails with disk_full. Destroying the result stops the work.
std::shared_ptr<ByteSource> ConvertToEtcdDatabase(
    const NodeHandle& node, std::string description,
    std::shared_ptr<ByteSource> archive);

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_ETCD_SNAPSHOT_STREAM_H_
