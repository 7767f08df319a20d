// The interface through which a server's services use the cluster's key store.

#ifndef JACO_KV_SERVICE_KV_SERVICE_H_
#define JACO_KV_SERVICE_KV_SERVICE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::server {

struct RangeOptions {
  // If set, the read may fail with kCancelled once this returns true. It is not
  // called after the read's callback.
  absl::AnyInvocable<bool()> is_cancelled = nullptr;
  int64_t chunk_bytes = 0;  // See kv::RangeReader::SetChunkBytes.
  // If set, the read may serialize the keys into this string instead of adding
  // them to the response. Use it only after the read has succeeded.
  std::shared_ptr<std::string> serialized_keys = nullptr;
};

// Call all methods on the event loop thread. A callback never runs before the
// method that received it has returned. Errors are etcd errors (see
// jaco/kv/proto/error.h). All fields of response headers are set.
class KvService {
 public:
  template <typename T>
  using Done = absl::AnyInvocable<void(absl::StatusOr<T>)>;

  virtual ~KvService() = default;

  // Proposes `command` through the leader and passes the state machine's
  // response to `done`. After kUnavailable or kDeadlineExceeded, the command
  // may still take effect.
  virtual void Write(kv::Command command, Done<kv::Response> done) = 0;

  // Reads a range from the local store. Unless the request is `serializable`,
  // first confirms with a quorum that the store has every acknowledged write.
  virtual void ReadRange(etcdserverpb::RangeRequest request,
                         RangeOptions options,
                         Done<etcdserverpb::RangeResponse> done) = 0;
  void Range(etcdserverpb::RangeRequest request,
             Done<etcdserverpb::RangeResponse> done) {
    ReadRange(std::move(request), {}, std::move(done));
  }
  // Like `Range`, but executes a read-only transaction (see kv::IsReadOnly).
  virtual void Read(etcdserverpb::TxnRequest request,
                    Done<etcdserverpb::TxnResponse> done) = 0;
  // Computes a hash of the keys at `revision` (0 for the latest), which is the
  // same on every server.
  virtual void Hash(kv::Revision revision,
                    Done<etcdserverpb::HashKVResponse> done) = 0;
  // Checks that the local store is readable, without waiting for a leader, the
  // log or a snapshot.
  virtual void Probe(absl::AnyInvocable<void(absl::Status)> done) = 0;

  // Opens a watch stream. `sink` must outlive the stream and is called on the
  // event loop thread.
  virtual kv::WatchStreamId OpenWatches(kv::WatchSink* sink) = 0;
  virtual void AskWatches(kv::WatchStreamId stream,
                          etcdserverpb::WatchRequest request) = 0;
  virtual void OnWritable(kv::WatchStreamId stream) = 0;
  virtual void CloseWatches(kv::WatchStreamId stream) = 0;

  // Lease requests, which are forwarded to the leader. An unknown lease is not
  // an error: KeepAlive reports a TTL of 0, and TimeToLive a TTL of -1.
  virtual void KeepAlive(int64_t lease,
                         Done<etcdserverpb::LeaseKeepAliveResponse> done) = 0;
  virtual void TimeToLive(etcdserverpb::LeaseTimeToLiveRequest request,
                          Done<etcdserverpb::LeaseTimeToLiveResponse> done) = 0;
  virtual void Leases(Done<etcdserverpb::LeaseLeasesResponse> done) = 0;
  // Evaluates kv::LeaseTable::HasKeyIn linearizably.
  virtual void LeasesHaveKeyIn(std::optional<std::vector<int64_t>> leases,
                               std::vector<kv::KeyRange> ranges,
                               Done<bool> done) = 0;

  // Returns a response header for the state that this server has applied.
  virtual etcdserverpb::ResponseHeader header() const = 0;

  // Reclaims the disk space of deleted keys on this server only, while other
  // requests go on. Without this call, the space is reclaimed later.
  virtual void Defragment(absl::AnyInvocable<void(absl::Status)> done) = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_KV_SERVICE_H_
