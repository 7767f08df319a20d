// Receives blobs from clients. A client opens a blob, sends the chunks that the
// response lists, and repeats both steps until the blob is complete. Every call
// may be repeated, and may go to any server.

#ifndef JACO_JOBS_SERVICE_UPLOADS_UPLOAD_SERVICE_H_
#define JACO_JOBS_SERVICE_UPLOADS_UPLOAD_SERVICE_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/blob.pb.h"
#include "jaco/jobs/service/uploads/blob_collector.h"
#include "jaco/jobs/service/uploads/chunk_store.h"
#include "jaco/server/crypto/sha256.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::server {
class SpaceGuard;
}  // namespace jaco::server

namespace jaco::jobs {

struct UploadProgress {
  Blob blob;
  // The first chunks that the cluster lacks. If there are none and the blob is
  // not complete, the server has yet to finish verifying it.
  std::vector<uint64_t> missing;
};

// The caller must check the client's permission to submit jobs in the blob's
// namespace. Must be used on the event loop thread.
class UploadService final : public server::Service {
 public:
  static constexpr absl::string_view kName = "upload";

  // All arguments must outlive this object. `space` belongs to `keys`.
  UploadService(server::NodeHandle* node, server::KvService* keys,
                const server::SpaceGuard* space);

  // Fails like BlobCommand::open. If the chunks do not match the digest,
  // deletes the blob and fails with validation_failed. After not_found, the
  // client should open the blob again.
  void Open(const server::Caller& caller, Blob blob,
            server::Reply<UploadProgress> reply);
  // Stores a chunk of the blob with the namespace and digest of `name`. Fails
  // with not_found unless that blob is open, with validation_failed for a wrong
  // number or size, and with disk_full near the key-value store's quota.
  void AddChunk(Blob name, uint64_t number, std::string bytes,
                ChunkStore::Done done);

  void Collect(Metrics* metrics) override;

 private:
  struct Verification {
    server::Sha256 hash;
    uint64_t next_chunk = 0;
  };

  uint64_t TotalBytesMax() const;
  absl::Status CheckChunk(const Blob& blob, uint64_t number,
                          uint64_t bytes) const;
  void Propose(const server::Caller& caller, const BlobCommand& command,
               server::Reply<UploadProgress> reply);
  void Inspect(const Blob& blob, server::Reply<UploadProgress> reply);
  void SetComplete(Blob blob, bool complete,
                   server::Reply<UploadProgress> reply);
  Verification& VerificationOf(uint64_t id);
  void Verify(const Blob& blob, int chunks_left,
              server::Reply<UploadProgress> reply);
  void Conclude(const Blob& blob, server::Reply<UploadProgress> reply);

  server::NodeHandle* const node_;
  const server::SpaceGuard* const space_;
  const ChunkStore chunks_;
  BlobCollector collector_;
  std::map<uint64_t, Verification> verifications_;  // By the blob's ID.
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SERVICE_UPLOADS_UPLOAD_SERVICE_H_
