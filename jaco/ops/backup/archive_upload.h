#ifndef JACO_OPS_BACKUP_ARCHIVE_UPLOAD_H_
#define JACO_OPS_BACKUP_ARCHIVE_UPLOAD_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/service/kv_backup_stream.h"
#include "jaco/ops/backup/backup_api.h"
#include "jaco/server/api.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {

// A file that a client uploads in one or more requests.
struct ArchiveUpload {
  uint64_t received = 0;
  bool is_complete = false;
  // The archive, or the first part of a multi-part archive.
  std::string head;
  // Set for a multi-part archive, whose keys go straight to disk.
  std::shared_ptr<KvRestorer> keys;
  // A temporary file, which is set for an etcd snapshot.
  std::unique_ptr<env::File> etcd_snapshot;
};

// Receives one upload at a time. Must be used on the event loop thread.
class UploadReceiver {
 public:
  // An upload is discarded if no request continues it for this long.
  static constexpr Duration kIdleTimeout = Seconds(300);

  // `node` must outlive the receiver.
  explicit UploadReceiver(NodeHandle* node) : node_(node) {}
  ~UploadReceiver() { node_->env().loop->Cancel(idle_timer_); }

  UploadReceiver(const UploadReceiver&) = delete;
  UploadReceiver& operator=(const UploadReceiver&) = delete;

  // Starts an upload if the offset is 0, and otherwise continues it. A new
  // multi-part archive goes to `keys`. Fails with conflict for a wrong offset.
  // Any other error discards the upload. Calls must not overlap.
  void Add(RestoreRequest request, std::shared_ptr<KvRestorer> keys,
           Reply<std::shared_ptr<ArchiveUpload>> reply);

 private:
  void OnAdded(const absl::Status& status,
               Reply<std::shared_ptr<ArchiveUpload>> reply);

  NodeHandle* const node_;
  std::shared_ptr<ArchiveUpload> upload_;
  env::TimerId idle_timer_ = 0;
};

// Deletes the files of `keys`, which may be null. Does nothing if the server
// has become a member, because it then uses those directories.
void DiscardRestoredKeys(const NodeHandle& node,
                         std::shared_ptr<KvRestorer> keys,
                         absl::AnyInvocable<void()> done);

}  // namespace jaco::server

#endif  // JACO_OPS_BACKUP_ARCHIVE_UPLOAD_H_
