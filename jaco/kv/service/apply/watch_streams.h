// The event loop's side of the clients' watch streams. The watches themselves
// are in the applier, which receives requests and backpressure as WatchOps.

#ifndef JACO_KV_SERVICE_APPLY_WATCH_STREAMS_H_
#define JACO_KV_SERVICE_APPLY_WATCH_STREAMS_H_

#include <cstddef>
#include <map>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/base/time.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/proto/limits.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/apply/catch_up_pacer.h"
#include "jaco/kv/service/apply/one_shot_timer.h"
#include "jaco/kv/service/kv_applier.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::server {

// Ignores unknown stream IDs, which belong to closed streams or to a cluster
// that this server has left.
class WatchStreams {
 public:
  // `schedule` requests a batch.
  WatchStreams(env::EventLoop* loop, absl::AnyInvocable<void()> schedule);

  // Sets the time between progress notifications to watchers that request them.
  void SetProgressInterval(Duration interval) { progress_interval_ = interval; }
  // Reports the revision of the store.
  void SetRevision(kv::Revision revision) { revision_ = revision; }

  // `sink` must outlive the stream.
  kv::WatchStreamId Open(kv::WatchSink* sink);
  // Queues a client's request. Until the store has `replayed` the log after a
  // restart, a watch from the current revision would report old changes as new.
  // Such a watch, and all later requests on its stream, are held.
  void Request(kv::WatchStreamId id, etcdserverpb::WatchRequest request,
               bool replayed);
  // Resumes a stream whose client accepts responses again.
  void Resume(kv::WatchStreamId id);
  void Close(kv::WatchStreamId id);

  // Queues the held requests. The caller must check HasWork() afterwards.
  void ReleaseHeld();
  // Sends `response`, and pauses the stream if its client accepts no more. The
  // caller must check HasWork() afterwards.
  void Deliver(kv::WatchStreamId id, etcdserverpb::WatchResponse response);

  bool HasWork() const {
    return !ops_.empty() || notify_progress_ || pause_ended_;
  }
  // Moves the queued operations into `batch`.
  void Feed(ApplyBatch& batch);
  // Drops all streams, because the server leaves its cluster.
  void Reset();
  size_t size() const { return streams_.size(); }

 private:
  struct Stream {
    kv::WatchSink* sink = nullptr;
    bool paused = false;  // As last reported to the applier.
    bool has_had_watch = false;
  };

  void Enqueue(WatchOp op);
  void ArmProgressTimer();

  absl::AnyInvocable<void()> schedule_;
  std::map<kv::WatchStreamId, Stream> streams_;
  kv::WatchStreamId next_id_ = 1;
  std::vector<WatchOp> ops_;
  std::map<kv::WatchStreamId, std::vector<WatchOp>> held_;
  bool notify_progress_ = false;
  Duration progress_interval_ = kv::kDefaultProgressInterval;
  OneShotTimer progress_timer_;
  kv::Revision revision_ = 0;
  CatchUpPacer pacer_;
  bool pause_ended_ = false;  // Since the last batch.
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_APPLY_WATCH_STREAMS_H_
