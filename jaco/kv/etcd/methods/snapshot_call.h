// Streams a snapshot of the key store in the form that `etcdctl snapshot save`
// expects: chunks of a file whose size is a multiple of 512 bytes, followed by
// a 32-byte digest.

#ifndef JACO_KV_ETCD_METHODS_SNAPSHOT_CALL_H_
#define JACO_KV_ETCD_METHODS_SNAPSHOT_CALL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "jaco/kv/etcd/key_storage.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/server/crypto/sha256.h"

namespace jaco::server {

class SnapshotCall final : public RequestCall<etcdserverpb::SnapshotRequest> {
 public:
  static constexpr size_t kPieceBytes = size_t{32} << 10;
  static constexpr size_t kBlockBytes = 512;

  using RequestCall::RequestCall;

 private:
  void Serve(etcdserverpb::SnapshotRequest request) override;
  void OnWritable() override { ReadOn(); }
  void OnClose() override { export_ = nullptr; }

  void ReadOn();
  void SendPiece(std::string piece);
  void SendDigest();

  std::unique_ptr<KeyExport> export_;
  bool is_reading_ = false;
  bool is_ended_ = false;  // everything except the digest was sent
  Sha256 digest_;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_SNAPSHOT_CALL_H_
