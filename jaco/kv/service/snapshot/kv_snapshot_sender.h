// Serves snapshots of the key store to other members, one chunk at a time.

#ifndef JACO_KV_SERVICE_SNAPSHOT_KV_SNAPSHOT_SENDER_H_
#define JACO_KV_SERVICE_SNAPSHOT_KV_SNAPSHOT_SENDER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/env/environment.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/store/backend.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// Runs on the event loop thread. Chunks are read on the snapshot lane.
class KvSnapshotSender {
 public:
  using Made =
      absl::AnyInvocable<void(absl::StatusOr<std::shared_ptr<kv::KvSnapshot>>)>;
  using Done = absl::AnyInvocable<void(absl::StatusOr<FetchReply>)>;

  // A snapshot is released after this long without a request.
  static constexpr Duration kKeptFor = Seconds(60);
  // The maximum number of open snapshots. At this limit, a new snapshot evicts
  // the least recently used one.
  static constexpr size_t kCopiesMax = 4;

  // `make` creates a snapshot that includes at least the given log index.
  // `failed` is called when a snapshot cannot be read, which means that the
  // store is unreadable too.
  KvSnapshotSender(
      const env::Environment& environment,
      absl::AnyInvocable<void(raft::LogIndex, bool accepts_files, Made)> make,
      absl::AnyInvocable<void(const absl::Status&)> failed)
      : env_(environment), make_(std::move(make)), failed_(std::move(failed)) {}
  ~KvSnapshotSender() { Clear(); }

  // Reads the requested chunk. Fails with not_found if the snapshot was
  // released; the receiver should then request a new one.
  void Serve(FetchCall call, Done done);
  // Returns the total size of the distinct chunks that were read from snapshot
  // `id`, or 0 if it was released.
  uint64_t BytesRead(uint64_t id) const;
  // Returns the mean size of those chunks if the snapshot consists of files,
  // and otherwise 0.
  size_t MeanFileChunkBytes(uint64_t id) const;
  // Releases all snapshots. A snapshot that is being read stays alive until
  // that read finishes.
  void Clear();

 private:
  struct Kept {
    std::shared_ptr<kv::KvSnapshot> copy;
    Instant used;
    std::set<uint64_t> positions;  // Hashes, one for each chunk that was read.
    uint64_t bytes_read = 0;
  };

  void Read(uint64_t id, FetchCall call, Done done);
  uint64_t Add(std::shared_ptr<kv::KvSnapshot> copy);
  void Arm();
  void ForgetUnused();

  const env::Environment env_;
  absl::AnyInvocable<void(raft::LogIndex, bool accepts_files, Made)> make_;
  absl::AnyInvocable<void(const absl::Status&)> failed_;
  uint64_t generation_ = 0;  // The number of calls to `Clear`.
  std::map<uint64_t, Kept> kept_;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_SNAPSHOT_KV_SNAPSHOT_SENDER_H_
