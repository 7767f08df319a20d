// Writes the key store to a backup archive on demand, and restores it from one.

#ifndef JACO_KV_SERVICE_KV_BACKUP_STREAM_H_
#define JACO_KV_SERVICE_KV_BACKUP_STREAM_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/store/backend.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/store/store_dir.h"
#include "jaco/raft/types.h"
#include "jaco/server/api.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::server {

// Runs on the event loop thread. Chunks are read on the snapshot lane when they
// are requested.
class KvBackupStream final : public ByteSource {
 public:
  // `head` is the first part of the archive, and the chunks of `copy` are the
  // remaining parts. `on_damage` runs if the store turns out to be corrupt.
  KvBackupStream(const env::Environment& environment, std::string head,
                 std::shared_ptr<kv::KvSnapshot> copy,
                 std::function<void(const absl::Status&)> on_damage);

  void Next(Reply<std::string> reply) override;
  // Releases the snapshot because the store is about to be closed. Later calls
  // to `Next` fail.
  void Stop() { made_ = nullptr; }
  // Returns true until the snapshot has been read completely or released.
  bool HoldsSnapshot() const;

 private:
  struct Made;

  const env::Environment env_;
  const std::function<void(const absl::Status&)> on_damage_;
  std::shared_ptr<Made> made_;  // Used by jobs on the snapshot lane.
};

// Restores an archive of any size into StoreDir::received(). The methods block,
// so call them from jobs on a disk lane, one at a time.
class KvRestorer {
 public:
  // Where the restored cluster starts.
  struct Start {
    raft::EntryId entry;  // The entry after which its log begins.
    std::string history;  // The history ID.
    absl::Time time;
    // Set if no client has seen a later revision than the store's.
    bool keep_revision = false;
  };

  KvRestorer(kv::StoreDir place, kv::BackendFactory format)
      : place_(std::move(place)), format_(std::move(format)) {}

  // Adds the next bytes of the archive. Returns data_loss or validation_failed
  // for an invalid archive, and propagates file system errors.
  absl::Status Add(env::FileSystem& fs, absl::string_view bytes);
  // Marks the end of the input. Returns data_loss if the archive is incomplete.
  absl::Status Finish();
  // Returns the first part of the archive.
  std::string TakeHead() { return std::move(head_); }

  // Opens an empty store for the caller to fill, instead of `Add` and `Finish`.
  // The caller must flush and close it before `Adopt`.
  absl::StatusOr<std::unique_ptr<kv::Backend>> OpenEmpty(env::FileSystem& fs);

  // Installs the restored store where the server opens it, and skips the
  // revisions that clients may have seen since the backup. Call this after
  // `Finish`. Returns data_loss if the store is already at or beyond `start`.
  absl::Status Adopt(env::FileSystem& fs, const Start& start);
  // Deletes all restored data, whether or not `Adopt` has installed it.
  absl::Status Clear(env::FileSystem& fs);

 private:
  absl::Status Take(env::FileSystem& fs, absl::string_view part);
  absl::Status Renew(kv::Backend& kept, env::FileSystem& fs,
                     const Start& start) const;

  const kv::StoreDir place_;
  // Holds the store of `OpenEmpty`, which must not be taken for a received
  // snapshot after a crash.
  const kv::StoreDir scratch_{place_.parent + "/keys.restore"};
  const kv::BackendFactory format_;
  PartedArchiveReader reader_;
  std::string head_;
  std::unique_ptr<kv::KvSnapshotSink> receiver_;
  bool uses_scratch_ = false;
  bool adopted_ = false;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_KV_BACKUP_STREAM_H_
