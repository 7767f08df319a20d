// Saves and restores backups and snapshots.

#ifndef JACO_OPS_BACKUP_BACKUP_API_H_
#define JACO_OPS_BACKUP_BACKUP_API_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/server/api.h"
#include "jaco/server/service.h"

namespace jaco::server {

// A backup, which has everything needed to recreate a cluster, or a snapshot,
// which has only the replicated state. See backup_format.h.
struct ArchiveResponse {
  std::string archive;  // Contains secrets if it is a backup.
  std::string sha256;   // The 32-byte digest of `archive`.
  // Set instead of `archive` and `sha256` if the cluster has keys. Streams a
  // multi-part archive (parted_archive.h), which carries its own checksums.
  std::shared_ptr<ByteSource> parts = nullptr;
};

struct RestoreRequest {
  std::string archive;
  // An archive may be uploaded in several requests. `offset` is the
  // number of bytes that the earlier requests sent.
  uint64_t offset = 0;
  bool more = false;  // Whether another request follows.
};
struct RestoreResponse {
  std::string cluster_id;
  std::string cluster_name;
  uint64_t backup_index = 0;  // The log index of the state in the backup.
  uint64_t index = 0;         // The log index at which the cluster resumes.
  absl::Time taken_at;
  // If not 0, the upload is incomplete and the next request must use this
  // offset. The other fields are then unset.
  uint64_t received = 0;
  // Set if the file had only keys, so that the cluster is a new one. It is
  // secret.
  std::string operator_token = {};
};

struct RestoreSnapshotResponse {
  // The log index of the write that applied the snapshot, or 0 if the upload is
  // incomplete.
  uint64_t index = 0;
};

// Only one call runs at a time; others fail with rate_limited. Callers that are
// not privileged get permission_denied. Must be used on the event loop thread.
class BackupApi : public Service {
 public:
  static constexpr absl::string_view kName = "backup";

  // Takes a linearizable backup on any member.
  virtual void Backup(const Caller& caller, Reply<ArchiveResponse> reply) = 0;

  // Takes a snapshot. With `stale`, it needs no leader, uses this server's
  // state and leaves no audit event.
  virtual void SaveSnapshot(const Caller& caller, bool stale,
                            Reply<ArchiveResponse> reply) = 0;

  // Makes this uninitialized server the only member of the backup's cluster,
  // and responds once that is durable. Fails with cluster_already_initialized,
  // or with conflict if a part is out of order. A bad archive changes nothing
  // and fails with data_loss or validation_failed. The file of `etcdctl
  // snapshot save` gives a new cluster with the file's keys.
  virtual void Restore(const Caller& caller, RestoreRequest request,
                       Reply<RestoreResponse> reply) = 0;

  // Replaces the state on all servers, except for the CAs, nodes, join tokens
  // and audit log. Fails with conflict if another restore intervened, with
  // config_mismatch for a snapshot of another cluster, or with data_loss,
  // validation_failed or too_large.
  virtual void RestoreSnapshot(const Caller& caller, RestoreRequest request,
                               Reply<RestoreSnapshotResponse> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_BACKUP_API_H_
