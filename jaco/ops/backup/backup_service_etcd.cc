// The part of BackupService that handles the files of `etcdctl snapshot save`.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/cluster/formation/initial_data.h"
#include "jaco/fsm/feature.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/ops/backup/archive_meta.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/ops/backup/backup_service.h"
#include "jaco/ops/backup/etcd_snapshot_stream.h"
#include "jaco/ops/backup/keys_bootstrap.h"

namespace jaco::server {
namespace {

InitialKeys::Snapshot OpenRestoredDatabase(const EtcdRestoreOptions& options,
                                           env::FileSystem& fs) {
  auto file = fs.Open(options.path, env::OpenMode::kRead);
  if (!file.ok()) return file.status();
  auto snapshot = kv::EtcdSnapshotReader::Open(*std::move(file));
  if (!snapshot.ok()) return snapshot;
  const absl::StatusOr<std::string> hash = (*snapshot)->HashContents();
  if (!hash.ok()) return hash.status();
  if (*hash == options.hash) return snapshot;
  return MakeError(ErrorCode::kConflict,
                   options.path + " has changed since this server verified it");
}

InitialKeys::Snapshot OpenUploadedSnapshot(
    const std::shared_ptr<ArchiveUpload>& upload, env::FileSystem& /*fs*/) {
  auto snapshot =
      kv::EtcdSnapshotReader::Open(std::move(upload->etcd_snapshot));
  if (!snapshot.ok()) return snapshot;
  if (absl::Status s = (*snapshot)->RequireChecksum(); !s.ok()) return s;
  return snapshot;
}

}  // namespace

void BackupService::CopyKeys(Reply<std::shared_ptr<ByteSource>> reply) {
  absl::Status serving = node_->CheckServing();
  if (!serving.ok()) return node_->Refuse(std::move(serving), std::move(reply));
  node_->ReadSoon(
      [this, reply = std::move(reply)](const absl::Status& read) mutable {
        if (!node_->state().cluster().has_value()) {
          return reply(MakeError(ErrorCode::kNoLeader, read.message()));
        }
        const net::ArchiveMeta meta = MetaOf(node_->state());
        const auto head = EncodeBackup({.meta = meta, .keys_only = true});
        if (!head.ok()) return reply(head.status());
        // The programs of older servers cannot read etcd's format.
        if (!node_->state().Has(fsm::Feature::kRevisionJumps)) {
          return keys_->Archive(*head, std::move(reply));
        }
        keys_->Archive(
            *head,
            [this, meta, reply = std::move(reply)](
                absl::StatusOr<std::shared_ptr<ByteSource>> archive) mutable {
              if (!archive.ok()) return reply(archive.status());
              reply(ConvertToEtcdDatabase(*node_, net::EncodeArchiveMeta(meta),
                                          *std::move(archive)));
            });
      });
}

void BackupService::BootstrapFrom(const EtcdRestoreOptions& options) {
  if (options.path.empty()) return;
  constexpr size_t kIdBytes = 8;
  InitialData& data = cluster_->initial_data();
  data.cluster_name =
      absl::StrCat(kRestoredClusterPrefix,
                   absl::BytesToHexString(options.hash.substr(0, kIdBytes)),
                   options.keep_revision ? "-keep-revision" : "");
  data.bootstrap = [this, options](
                       raft::NodeId self, Founding founding,
                       absl::AnyInvocable<void(absl::Status)> done) {
    if (std::exchange(busy_, true)) {
      return PostError(
          *node_->env().loop,
          MakeError(ErrorCode::kConflict, "a restore is already in progress"),
          std::move(done));
    }
    node_->env().logger->Write(LogLevel::kInfo, "backup",
                               "loading the keys from " + options.path);
    BootstrapWithKeys(
        node_,
        {.restorer = keys_->NewRestorer(),
         .open_snapshot = std::bind_front(OpenRestoredDatabase, options),
         .index = raft::LogIndex(kRestoredIndexes),
         .keep_revision = options.keep_revision},
        self, std::move(founding),
        [this, done = std::move(done)](absl::Status status) mutable {
          busy_ = false;
          done(std::move(status));
        });
  };
}

void BackupService::RestoreEtcdSnapshot(
    const std::shared_ptr<ArchiveUpload>& upload,
    Reply<RestoreResponse> reply) {
  InitWithKeys({.restorer = keys_->NewRestorer(),
                .open_snapshot = std::bind_front(OpenUploadedSnapshot, upload),
                .index = raft::LogIndex(kRestoredIndexes)},
               std::move(reply));
}

void BackupService::RestoreKeysOnly(const net::ArchiveMeta& meta,
                                    std::shared_ptr<KvRestorer> keys,
                                    Reply<RestoreResponse> reply) {
  constexpr uint64_t kIndexMax = uint64_t{1} << 60;
  if (meta.index > kIndexMax) {
    return reply(
        MakeError(ErrorCode::kDataLoss, "meta.json has an invalid index"));
  }
  InitWithKeys({.restorer = std::move(keys),
                .index = raft::LogIndex(meta.index + kRestoredIndexes)},
               std::move(reply));
}

void BackupService::InitWithKeys(InitialKeys keys,
                                 Reply<RestoreResponse> reply) {
  // This server may agree in the meantime that another one bootstraps a
  // cluster.
  keys.final_check = [this] { return bootstrap_->CheckMayInit(); };
  // The keys apply only to this call of Init.
  InitialData configured = std::exchange(
      cluster_->initial_data(),
      {.bootstrap = std::bind_front(BootstrapWithKeys, node_, keys)});
  cluster_->Init(
      {}, std::nullopt,
      [this, index = keys.index, reply = std::move(reply)](
          const absl::StatusOr<InitResponse>& created) mutable {
        if (!created.ok()) return reply(created.status());
        reply(RestoreResponse{.cluster_id = created->cluster_id,
                              .cluster_name = node_->state().cluster()->name(),
                              .index = index.value(),
                              .operator_token = created->operator_token});
      });
  cluster_->initial_data() = std::move(configured);
}

}  // namespace jaco::server
