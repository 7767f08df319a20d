#include "jaco/kv/etcd/methods/range_stream_call.h"

#include <utility>

#include "absl/status/statusor.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/check.h"

namespace jaco::server {

// Chunks must follow in key order. The error texts are etcd's.
absl::Status RangeStreamCall::CheckForm(
    const etcdserverpb::RangeRequest& request) {
  if (absl::Status s = kv::Check(request); !s.ok()) return s;
  if (request.sort_target() != etcdserverpb::RangeRequest::KEY ||
      request.sort_order() == etcdserverpb::RangeRequest::DESCEND) {
    return absl::UnimplementedError(
        "RangeStream does not support custom sort orders");
  }
  if (request.min_mod_revision() != 0 || request.max_mod_revision() != 0 ||
      request.min_create_revision() != 0 ||
      request.max_create_revision() != 0) {
    return absl::UnimplementedError(
        "RangeStream does not support revision filters");
  }
  return absl::OkStatus();
}

void RangeStreamCall::Serve(etcdserverpb::RangeRequest request) {
  rest_ = std::move(request);
  needs_read_ = true;
  ReadChunk();
}

void RangeStreamCall::ReadChunk() {
  if (!needs_read_ || !HasRoom()) return;
  needs_read_ = false;
  context().keys->ReadRange(
      rest_,
      {.is_cancelled = [this] { return !IsOpen(); },
       .chunk_bytes = kChunkBytes},
      [this, self = self()](absl::StatusOr<etcdserverpb::RangeResponse> chunk) {
        if (!IsOpen() || (!header_.has_value() && RestartIfAuthWasEnabled())) {
          return;
        }
        if (!chunk.ok()) return End(chunk.status());
        SendChunk(*std::move(chunk));
      });
}

void RangeStreamCall::SendChunk(etcdserverpb::RangeResponse chunk) {
  if (!header_.has_value()) header_ = chunk.header();
  const int keys = chunk.kvs_size();
  etcdserverpb::RangeStreamResponse response;
  if (!chunk.more() || keys == rest_.limit()) {
    *chunk.mutable_header() = *header_;
    chunk.set_count(keys_sent_ + chunk.count());
    *response.mutable_range_response() = std::move(chunk);
    Send(response);
    return End(absl::OkStatus());
  }
  JACO_CHECK(keys > 0);
  keys_sent_ += keys;
  rest_.set_key(chunk.kvs(keys - 1).key() + '\0');
  if (rest_.limit() > 0) rest_.set_limit(rest_.limit() - keys);
  if (rest_.revision() <= 0) rest_.set_revision(header_->revision());
  rest_.set_serializable(true);  // This server has the revision now.
  response.mutable_range_response()->mutable_kvs()->Swap(chunk.mutable_kvs());
  Send(response);
  needs_read_ = true;
  ReadChunk();
}

}  // namespace jaco::server
