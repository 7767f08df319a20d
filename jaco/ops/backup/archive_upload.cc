#include "jaco/ops/backup/archive_upload.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/bolt_reader.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::server {
namespace {

absl::Status AppendToUpload(env::FileSystem& fs, const std::string& data_dir,
                            const RestoreRequest& request,
                            ArchiveUpload& upload) {
  upload.received += request.archive.size();
  upload.is_complete = !request.more;
  if (upload.keys != nullptr) {
    const absl::Status status = upload.keys->Add(fs, request.archive);
    if (!status.ok() || request.more) return status;
    upload.head = upload.keys->TakeHead();
    return upload.keys->Finish();
  }
  if (request.offset == 0 && kv::bolt::HasMagic(request.archive)) {
    const std::string path = data_dir + "/restore.upload";
    fs.Remove(path).IgnoreError();  // A crash may have left the file.
    auto file = kv::OpenTemporaryFile(fs, path);
    if (!file.ok()) return file.status();
    upload.etcd_snapshot = *std::move(file);
  }
  if (upload.etcd_snapshot != nullptr) {
    return upload.etcd_snapshot->WriteAt(request.offset, request.archive);
  }
  upload.head += request.archive;
  return absl::OkStatus();
}

}  // namespace

void UploadReceiver::Add(RestoreRequest request,
                         std::shared_ptr<KvRestorer> keys,
                         Reply<std::shared_ptr<ArchiveUpload>> reply) {
  if (request.offset == 0) {
    upload_ = std::make_shared<ArchiveUpload>();
    if (IsPartedArchive(request.archive)) upload_->keys = std::move(keys);
  }
  const uint64_t expected = upload_ == nullptr ? 0 : upload_->received;
  if (request.offset != expected) {
    return node_->Refuse(
        MakeError(ErrorCode::kConflict,
                  absl::StrCat("the archive continues at offset ", expected,
                               ", not at ", request.offset)),
        std::move(reply));
  }
  node_->env().loop->Cancel(std::exchange(idle_timer_, 0));
  node_->env().disk->Submit(
      env::Lane::kSnapshot,
      [data_dir = node_->options().data_dir, request = std::move(request),
       upload = upload_](env::FileSystem& fs) {
        return AppendToUpload(fs, data_dir, request, *upload);
      },
      [this, reply = std::move(reply)](const absl::Status& status) mutable {
        OnAdded(status, std::move(reply));
      });
}

void UploadReceiver::OnAdded(const absl::Status& status,
                             Reply<std::shared_ptr<ArchiveUpload>> reply) {
  JACO_CHECK(upload_ != nullptr && idle_timer_ == 0);
  if (!status.ok()) {
    return DiscardRestoredKeys(
        *node_, std::exchange(upload_, nullptr)->keys,
        [status, reply = std::move(reply)]() mutable { reply(status); });
  }
  if (upload_->is_complete) return reply(std::exchange(upload_, nullptr));
  idle_timer_ = node_->env().loop->After(kIdleTimeout, [this] {
    idle_timer_ = 0;
    JACO_RARE("backup: an upload is abandoned");
    DiscardRestoredKeys(*node_, std::exchange(upload_, nullptr)->keys, [] {});
  });
  reply(upload_);
}

void DiscardRestoredKeys(const NodeHandle& node,
                         std::shared_ptr<KvRestorer> keys,
                         absl::AnyInvocable<void()> done) {
  if (keys == nullptr || node.lifecycle() != Lifecycle::kUninitialized) {
    return done();
  }
  node.env().disk->Submit(
      env::Lane::kSnapshot,
      [keys = std::move(keys)](env::FileSystem& fs) { return keys->Clear(fs); },
      [done = std::move(done)](const absl::Status&) mutable { done(); });
}

}  // namespace jaco::server
