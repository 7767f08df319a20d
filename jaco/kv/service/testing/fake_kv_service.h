// A single-server KvService without a Raft log or a disk, for testing code that
// is built on KvService.

#ifndef JACO_KV_SERVICE_TESTING_FAKE_KV_SERVICE_H_
#define JACO_KV_SERVICE_TESTING_FAKE_KV_SERVICE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::server::testing {

// A call takes effect immediately, and its callback runs in the next iteration
// of the event loop. Leases expire automatically.
class FakeKvService final : public KvService {
 public:
  // `loop` and `clock` must outlive this object, and this object must outlive
  // the tasks that it posts.
  FakeKvService(env::EventLoop* loop, const env::Clock* clock);
  ~FakeKvService() override;

  // Makes later calls fail with `status` and have no effect. Pass OK to undo.
  void FailWith(absl::Status status) { failure_ = std::move(status); }
  // Makes only the next write fail with `status`.
  void FailNextWith(absl::Status status) { next_failure_ = std::move(status); }
  // While `silent` is true, calls still take effect but get no response.
  void SetSilent(bool silent) { silent_ = silent; }
  // Returns the number of commands written so far.
  size_t writes() const { return writes_; }
  // Sends progress notifications to the watchers that requested them.
  void NotifyProgress() { hub_.NotifyProgress(); }

  void Write(kv::Command command, Done<kv::Response> done) override;
  void ReadRange(etcdserverpb::RangeRequest request, RangeOptions options,
                 Done<etcdserverpb::RangeResponse> done) override;
  void Read(etcdserverpb::TxnRequest request,
            Done<etcdserverpb::TxnResponse> done) override;
  void Hash(kv::Revision revision,
            Done<etcdserverpb::HashKVResponse> done) override;
  void Probe(absl::AnyInvocable<void(absl::Status)> done) override;

  void Defragment(absl::AnyInvocable<void(absl::Status)> done) override;

  kv::WatchStreamId OpenWatches(kv::WatchSink* sink) override;
  void AskWatches(kv::WatchStreamId stream,
                  etcdserverpb::WatchRequest request) override;
  void OnWritable(kv::WatchStreamId stream) override;
  void CloseWatches(kv::WatchStreamId stream) override;
  // Returns the number of open watch streams.
  size_t watch_streams() const { return streams_.size(); }

  void KeepAlive(int64_t lease,
                 Done<etcdserverpb::LeaseKeepAliveResponse> done) override;
  void TimeToLive(etcdserverpb::LeaseTimeToLiveRequest request,
                  Done<etcdserverpb::LeaseTimeToLiveResponse> done) override;
  void Leases(Done<etcdserverpb::LeaseLeasesResponse> done) override;
  void LeasesHaveKeyIn(std::optional<std::vector<int64_t>> leases,
                       std::vector<kv::KeyRange> ranges,
                       Done<bool> done) override;

  etcdserverpb::ResponseHeader header() const override;

 private:
  class Stream;

  template <typename T>
  void Answer(absl::StatusOr<T> answer, Done<T> done);
  kv::ApplyResult Apply(kv::Command command);
  void Publish(size_t first_event);
  void CatchUp();
  void Renew(int64_t lease);
  void EndLeases();

  env::EventLoop* const loop_;
  const env::Clock* const clock_;
  absl::Status failure_;
  absl::Status next_failure_;
  bool silent_ = false;
  size_t writes_ = 0;
  kv::testing::TestKvStore store_;
  kv::WatchHub hub_;
  std::map<kv::WatchStreamId, std::shared_ptr<Stream>> streams_;
  std::map<int64_t, Instant> lease_ends_;
};

}  // namespace jaco::server::testing

#endif  // JACO_KV_SERVICE_TESTING_FAKE_KV_SERVICE_H_
