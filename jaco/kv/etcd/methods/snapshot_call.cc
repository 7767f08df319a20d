#include "jaco/kv/etcd/methods/snapshot_call.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/kv/proto/admin.pb.h"

namespace jaco::server {

using etcdserverpb::SnapshotResponse;

namespace {

// Returns `bytes` rounded up to whole blocks.
uint64_t InBlocks(uint64_t bytes) {
  constexpr uint64_t kBlock = SnapshotCall::kBlockBytes;
  return (bytes + kBlock - 1) / kBlock * kBlock;
}

}  // namespace

void SnapshotCall::Serve(etcdserverpb::SnapshotRequest /*request*/) {
  context().storage->Export(
      [this, self = self()](absl::StatusOr<std::unique_ptr<KeyExport>> copy) {
        if (!IsOpen() || RestartIfAuthWasEnabled()) return;
        if (!copy.ok()) return End(copy.status());
        export_ = *std::move(copy);
        is_ended_ = export_->bytes_left() == 0;
        ReadOn();
      });
}

void SnapshotCall::ReadOn() {
  if (export_ == nullptr || is_reading_ || !HasRoom()) return;
  if (is_ended_) return SendDigest();
  is_reading_ = true;
  export_->Read(kPieceBytes,
                [this, self = self()](absl::StatusOr<std::string> piece) {
                  is_reading_ = false;
                  if (!IsOpen()) return;
                  if (!piece.ok()) return End(piece.status());
                  SendPiece(*std::move(piece));
                  ReadOn();
                });
}

void SnapshotCall::SendPiece(std::string piece) {
  // Chunks consist of whole blocks. The last block is padded with zeros.
  const uint64_t left = InBlocks(export_->bytes_left());
  is_ended_ = left == 0;
  if (is_ended_) piece.resize(InBlocks(piece.size()), '\0');
  digest_.Add(piece);
  SnapshotResponse response;
  *response.mutable_header() = context().keys->header();
  response.set_remaining_bytes(left);
  response.set_blob(std::move(piece));
  response.set_version(std::string(kEtcdClusterVersion));
  Send(response);
}

void SnapshotCall::SendDigest() {
  SnapshotResponse response;
  *response.mutable_header() = context().keys->header();
  response.set_blob(digest_.Finish());
  response.set_version(std::string(kEtcdClusterVersion));
  Send(response);
  End(absl::OkStatus());
}

}  // namespace jaco::server
