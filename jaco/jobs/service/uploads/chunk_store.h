// Keeps the chunks of blobs in the key-value store, encrypted with the
// cluster's keyring.

#ifndef JACO_JOBS_SERVICE_UPLOADS_CHUNK_STORE_H_
#define JACO_JOBS_SERVICE_UPLOADS_CHUNK_STORE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/blob.pb.h"
#include "jaco/server/node_handle.h"

namespace jaco::server {
class KvService;
}  // namespace jaco::server

namespace jaco::jobs {

// Sorts after the keys that applications normally use. The commands that read
// all keys also know it (kv/cli/command_range.cc).
inline constexpr absl::string_view kChunkKeyPrefix = "~jaco/uploads/";

struct ChunkId {
  uint64_t blob = 0;
  uint64_t number = 0;
};

// Reads are linearizable, and errors have jaco's codes. Must be used on the
// event loop thread. The object may be destroyed before its callbacks run.
class ChunkStore {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;

  ChunkStore(server::NodeHandle* node, server::KvService* keys)
      : node_(node), keys_(keys) {}

  // Stores a chunk unless it exists, so that verified data cannot change.
  void Add(const Blob& blob, uint64_t number, absl::string_view bytes,
           Done done) const;
  // Fails with not_found if the chunk is missing. A chunk that an etcd client
  // has overwritten counts as missing, and is deleted.
  void Get(const Blob& blob, uint64_t number,
           server::Reply<std::string> reply) const;
  // Lists the chunks of one blob, or of all blobs, in ascending order.
  void List(std::optional<uint64_t> blob,
            server::Reply<std::vector<ChunkId>> reply) const;
  void Delete(ChunkId chunk, Done done) const;

 private:
  server::NodeHandle* node_;
  server::KvService* keys_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_UPLOADS_CHUNK_STORE_H_
