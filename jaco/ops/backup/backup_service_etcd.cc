// The part of BackupService that handles the files of `etcdctl snapshot save`.

#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/ops/backup/archive_meta.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/ops/backup/backup_service.h"
#include "jaco/ops/backup/etcd_snapshot_stream.h"

namespace jaco::server {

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
        const auto open =
            [this, head = *head](Reply<std::shared_ptr<ByteSource>> opened) {
              keys_->Archive(head, std::move(opened));
            };
        // The programs of older servers cannot read etcd's format.
        if (!node_->state().Has(fsm::Feature::kRevisionJumps)) {
          return open(std::move(reply));
        }
        open([this, meta, open, reply = std::move(reply)](
                 absl::StatusOr<std::shared_ptr<ByteSource>> archive) mutable {
          if (!archive.ok()) return reply(archive.status());
          reply(ConvertToEtcdDatabase(*node_, net::EncodeArchiveMeta(meta),
                                      *std::move(archive), open));
        });
      });
}

}  // namespace jaco::server
