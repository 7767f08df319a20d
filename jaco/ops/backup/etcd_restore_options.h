#ifndef JACO_OPS_BACKUP_ETCD_RESTORE_OPTIONS_H_
#define JACO_OPS_BACKUP_ETCD_RESTORE_OPTIONS_H_

#include <string>

namespace jaco::server {

// The etcd database that a server without a cluster bootstraps one from. A
// server that is already a member never reads it.
struct EtcdRestoreOptions {
  std::string path;  // If empty, a new cluster starts without keys.
  std::string hash;  // The result of EtcdSnapshotReader::HashContents.
  // Whether the cluster continues at the database's revision, with its history.
  bool keep_revision = false;
};

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_ETCD_RESTORE_OPTIONS_H_
