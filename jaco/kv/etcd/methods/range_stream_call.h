// KV/RangeStream, which sends a range at one revision in chunks. A chunk is
// read only when the client accepts it, so memory does not grow with the range.

#ifndef JACO_KV_ETCD_METHODS_RANGE_STREAM_CALL_H_
#define JACO_KV_ETCD_METHODS_RANGE_STREAM_CALL_H_

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {

class RangeStreamCall final : public RequestCall<etcdserverpb::RangeRequest> {
 public:
  // A chunk ends after the key at which it reaches this size.
  static constexpr int64_t kChunkBytes = int64_t{1} << 20;

  using RequestCall::RequestCall;

 private:
  absl::Status CheckForm(const etcdserverpb::RangeRequest& request) override;
  void Serve(etcdserverpb::RangeRequest request) override;
  void OnWritable() override { ReadChunk(); }

  void ReadChunk();
  void SendChunk(etcdserverpb::RangeResponse chunk);

  etcdserverpb::RangeRequest rest_;  // Asks for the keys not yet sent.
  bool needs_read_ = false;
  std::optional<etcdserverpb::ResponseHeader> header_;  // Of the first read.
  int64_t keys_sent_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_RANGE_STREAM_CALL_H_
