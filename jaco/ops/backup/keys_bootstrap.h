// Bootstraps a cluster from the file of `etcdctl snapshot save`.
// docs/internals/decisions/0038-etcd-restore.md explains the design.

#ifndef JACO_OPS_BACKUP_KEYS_BOOTSTRAP_H_
#define JACO_OPS_BACKUP_KEYS_BOOTSTRAP_H_

#include <functional>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/kv/service/kv_backup_stream.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

struct InitialKeys {
  using Snapshot = absl::StatusOr<std::unique_ptr<kv::EtcdSnapshotReader>>;

  std::shared_ptr<KvRestorer> restorer;
  // Opens the source of the keys, users and roles, on the snapshot lane. Null
  // if `restorer` already has the keys.
  std::function<Snapshot(env::FileSystem&)> open_snapshot;
  // The log starts after this index, which must be beyond the restored store.
  raft::LogIndex index;
  bool keep_revision = false;  // See KvRestorer::Start.
  // Runs on the event loop before this server becomes a member. An error
  // cancels the bootstrap.
  std::function<absl::Status()> final_check = absl::OkStatus;
};

// Like Node::Found, but the cluster's first state already has `keys`. The other
// initial members receive that state as a snapshot. The last write makes this
// server a member, so an earlier error or crash leaves it without a cluster.
void BootstrapWithKeys(Node* node, InitialKeys keys, raft::NodeId self,
                       Founding founding,
                       absl::AnyInvocable<void(absl::Status)> done);

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_KEYS_BOOTSTRAP_H_
