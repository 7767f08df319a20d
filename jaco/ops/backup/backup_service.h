// What leaves a cluster as one file, and comes back: backups, which make a
// cluster again from nothing, and snapshots, which bring back an earlier state
// of the cluster that runs.
// docs/internals/decisions/0016-backup-and-restore.md.

#ifndef JACO_OPS_BACKUP_BACKUP_SERVICE_H_
#define JACO_OPS_BACKUP_BACKUP_SERVICE_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_service.h"
#include "jaco/cluster/formation/bootstrap_service.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/backup/archive_upload.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/ops/backup/etcd_restore_options.h"
#include "jaco/server/api.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

struct InitialKeys;

// One archive at a time is made or taken in, whoever asks; others get
// rate_limited: each may be as large as the state, several times.
//
// Loop thread; what takes time is done on the snapshot lane.
class BackupService final : public BackupApi {
 public:
  // By how much a restored cluster is ahead of its backup: no entry of the
  // cluster that the backup was taken from has a term or an index as high.
  static constexpr uint64_t kRestoredTerms = 1'000'000'000;
  static constexpr uint64_t kRestoredIndexes = 1'000'000'000;

  BackupService(Node* node, Certificates* certificates, ClusterService* cluster,
                const BootstrapService* bootstrap, ReplicatedKv* keys)
      : node_(node),
        certificates_(certificates),
        cluster_(cluster),
        bootstrap_(bootstrap),
        keys_(keys) {}

  BackupService(const BackupService&) = delete;
  BackupService& operator=(const BackupService&) = delete;

  // See BackupApi.
  void Backup(const Caller& caller, Reply<ArchiveResponse> reply) override;
  void SaveSnapshot(const Caller& caller, bool stale,
                    Reply<ArchiveResponse> reply) override;
  void Restore(const Caller& caller, RestoreRequest request,
               Reply<RestoreResponse> reply) override;
  void RestoreSnapshot(const Caller& caller, RestoreRequest request,
                       Reply<RestoreSnapshotResponse> reply) override;
  // Creates an etcd database, for `etcdctl snapshot save`. It has all
  // acknowledged writes or, without a leader, this server's keys.
  void CopyKeys(Reply<std::shared_ptr<ByteSource>> reply);
  // Makes any cluster that this server bootstraps start from an etcd database.
  // Call this before the server starts.
  void BootstrapFrom(const EtcdRestoreOptions& options);
  // Backups and snapshots are refused while `check` fails, except stale ones.
  void SetIntegrityCheck(std::function<absl::Status()> check) {
    check_integrity_ = std::move(check);
  }
  // An archive is on its way: where there is no cluster, a backup that makes
  // one.
  bool busy() const { return busy_; }

 private:
  struct Restoring;
  struct Uploading;

  net::ArchiveMeta MetaOf(const fsm::ClusterState& state) const;
  // Takes the place of the one archive, which is given back with the answer.
  template <typename Response>
  Reply<Response> Occupy(Reply<Response> reply);
  void TakeArchive(const Caller& caller, fsm::ArchiveKind kind, bool stale,
                   Reply<ArchiveResponse> reply);
  // `read` is the error of the read that a leader would have answered.
  void TakeStaleSnapshot(const Caller& caller, absl::Status read,
                         Reply<ArchiveResponse> reply);
  void Pack(fsm::ArchiveKind kind, const fsm::ClusterState& state,
            Reply<ArchiveResponse> reply);
  void AddKeys(std::string head, Reply<ArchiveResponse> reply);
  absl::Status CheckMayRestore(const Caller& caller) const;
  // Decodes `archive` and looks at it on the snapshot lane.
  using Look = absl::AnyInvocable<absl::Status(BackupContent&)>;
  using Decoded = absl::AnyInvocable<void(absl::StatusOr<BackupContent>)>;
  void Decode(std::string archive, Look look, Decoded done);
  void RestoreFrom(std::string archive, std::shared_ptr<KvRestorer> keys,
                   Reply<RestoreResponse> reply);
  void RestoreEtcdSnapshot(const std::shared_ptr<ArchiveUpload>& upload,
                           Reply<RestoreResponse> reply);
  void RestoreKeysOnly(const net::ArchiveMeta& meta,
                       std::shared_ptr<KvRestorer> keys,
                       Reply<RestoreResponse> reply);
  void InitWithKeys(InitialKeys keys, Reply<RestoreResponse> reply);
  absl::Status PrepareRestore(BackupContent content, Restoring* restoring);
  static absl::Status EncodeRestored(env::FileSystem& fs, Restoring& restoring);
  void FoundRestored(std::shared_ptr<Restoring> restoring,
                     absl::Status prepared);
  void RollBack(const Caller& caller, std::string archive,
                Reply<RestoreSnapshotResponse> reply);
  void UploadNext(std::shared_ptr<Uploading> uploading);
  void GiveUp(std::shared_ptr<Uploading> uploading, absl::Status why);

  Node* const node_;
  Certificates* const certificates_;
  ClusterService* const cluster_;
  const BootstrapService* const bootstrap_;
  ReplicatedKv* const keys_;
  std::function<absl::Status()> check_integrity_ = absl::OkStatus;
  bool busy_ = false;
  UploadReceiver backup_upload_{node_};
  UploadReceiver snapshot_upload_{node_};
};

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_BACKUP_SERVICE_H_
