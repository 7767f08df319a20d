#include "jaco/sim/cluster/jobs/uploads/upload_client.h"

#include <utility>

#include "jaco/base/error.h"
#include "jaco/jobs/model/blob_digest.h"
#include "jaco/jobs/service/uploads/upload_service.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::sim {
namespace {

constexpr Duration kUploadRoundPause = Milliseconds(100);

jobs::Blob BlobOfUpload(const UploadClient::Upload& upload) {
  jobs::Blob blob;
  blob.set_name_space("default");
  blob.set_digest(upload.digest);
  blob.set_bytes(upload.content.size());
  blob.set_chunk_bytes(UploadClient::kChunkBytes);
  return blob;
}

}  // namespace

std::string DigestOfBlob(absl::string_view content) {
  server::Sha256 hash;
  hash.Add(content);
  return jobs::FormatBlobDigest(hash.Finish());
}

void UploadClient::Start(Upload upload) {
  --upload.rounds;
  const auto on_progress =
      [this, upload](const absl::StatusOr<jobs::UploadProgress>& progress) {
        if (progress.ok()
                ? progress->blob.complete()
                : CodeOf(progress.status()) == ErrorCode::kValidationFailed) {
          return upload.done(progress.status());
        }
        if (progress.ok()) {
          for (const uint64_t one : progress->missing) SendChunk(upload, one);
        }
        if (upload.rounds > 0) return Start(upload);
        upload.done(progress.ok() ? absl::CancelledError("incomplete")
                                  : progress.status());
      };
  Call(kUploadRoundPause,
       [blob = BlobOfUpload(upload), on_progress](server::Server& up) {
         up.Get<jobs::UploadService>().Open(server::Caller::Local(), blob,
                                            on_progress);
       });
}

// The next round does not wait for this call, so chunks are also sent twice.
void UploadClient::SendChunk(const Upload& upload, uint64_t number) {
  Call(prng_.Between(Duration(), kUploadRoundPause),
       [blob = BlobOfUpload(upload), number,
        bytes = upload.content.substr(number * kChunkBytes, kChunkBytes)](
           server::Server& up) {
         up.Get<jobs::UploadService>().AddChunk(blob, number, bytes,
                                                [](const absl::Status&) {});
       });
}

void UploadClient::Call(Duration delay,
                        std::function<void(server::Server&)> call) {
  if (stopped_) return;
  const auto number =
      static_cast<NodeNumber>(prng_.Between(1, world_.servers()));
  world_.queue().Schedule(
      world_.now() + delay, owner_, {EventKind::kClient, number},
      [this, number, call = std::move(call)] {
        server::Server* up = world_.node(number).server();
        up == nullptr ? Call(kUploadRoundPause, call) : call(*up);
      });
}

void UploadClient::Stop() {
  stopped_ = true;
  world_.queue().CancelAll(owner_);
}

}  // namespace jaco::sim
