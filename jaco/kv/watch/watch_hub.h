// Delivers changes to watchers. The hub does no networking: it sends responses
// to a WatchSink, which signals backpressure.
//
// A watcher is live once it has been sent everything up to the current
// revision. The cost of a write depends only on the live watchers that it
// matches. A watcher that starts in the past, or whose sink was full, reads
// history in slices until it is live.

#ifndef JACO_KV_WATCH_WATCH_HUB_H_
#define JACO_KV_WATCH_WATCH_HUB_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/watch/watch_events.h"
#include "jaco/kv/watch/watch_index.h"

namespace jaco::kv {

// The maximum number of watchers across all streams. Further watchers are
// rejected.
inline constexpr size_t kWatchersMax = 1'000'000;
// The maximum number of revisions in one response from history.
inline constexpr int64_t kResponseRevisionsMax = 1000;
// The size limit for one response from history. The response ends after the
// revision that reaches the limit.
inline constexpr int64_t kResponseBytesMax = int64_t{1} << 20;

// The sending side of one client's watch stream.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  // Returns true if the sink accepts more events. When the result changes from
  // false to true, the sink's owner must call WatchHub::OnWritable.
  virtual bool HasRoom() const = 0;
  // Sends the next response. Only the revision is set in its header. Responses
  // to client requests are sent even if HasRoom() is false, so the sink's owner
  // should stop reading requests while the sink is full. Must not call back
  // into the hub.
  virtual void Send(etcdserverpb::WatchResponse response) = 0;
};

using WatchStreamId = uint64_t;

// Not thread-safe. Use it on the same thread as the `Machine` that produces its
// events.
class WatchHub {
 public:
  // `rows` must outlive the hub.
  explicit WatchHub(Store& rows) : rows_(rows), revision_(rows.revision()) {}
  WatchHub(const WatchHub&) = delete;
  WatchHub& operator=(const WatchHub&) = delete;

  // Opens a stream and returns its ID. `sink` must outlive the stream.
  WatchStreamId Open(WatchSink* sink);
  void Close(WatchStreamId stream);

  // These methods handle the client's requests.
  void Create(WatchStreamId stream,
              const etcdserverpb::WatchCreateRequest& request);
  void Cancel(WatchStreamId stream, int64_t watch_id);
  void RequestProgress(WatchStreamId stream);
  // Rejects a create request with `reason`.
  void Refuse(WatchStreamId stream, absl::string_view reason);

  // Returns true if any watcher exists, so `Events` must include their changes.
  bool HasWatchers() const { return !watchers_.empty(); }
  size_t watchers() const { return watchers_.size(); }
  // Delivers the changes of the next revision. After a write to the store, call
  // this before any other method.
  void Publish(const Events& events);

  // Call this when a snapshot of a later revision has replaced the store.
  // Watchers read the changes that they missed from history.
  void OnStoreReplaced();

  // Call this when the store was replaced because its history was wrong. The
  // new store may be at any revision. Cancels all watchers as if their
  // revisions were compacted, so clients discard what they received and read
  // the keys again.
  void OnHistoryDiscarded();

  // Call this when the stream's sink accepts events again.
  void OnWritable(WatchStreamId stream);

  // Returns true if `Step` should be called.
  bool HasWork() const { return !to_read_.empty(); }
  // Sends a slice of history to one watcher. Reads about `rows_max` changes but
  // never splits a revision. Propagates errors from the store.
  absl::Status Step(int64_t rows_max);

  // Sends a progress notification to each live watcher that requested them and
  // has had no event since the last call.
  void NotifyProgress();

 private:
  enum class State : uint8_t {
    kLive,    // In `index_`.
    kFuture,  // In `future_`: it starts after the next revision.
    kBehind,  // In Stream::behind.
  };

  struct Watcher {
    WatchStreamId stream = 0;
    int64_t watch_id = 0;
    KeyRange range;
    EventOptions options;
    bool fragment = false;
    bool had_events = false;  // Since the last NotifyProgress.
    State state = State::kLive;
    // The first revision not yet sent to the watcher. Meaningful only while the
    // watcher is not live.
    Revision next = 0;
    uint64_t turn = 0;  // Its key in Stream::behind, if it is behind.
  };

  struct Stream {
    WatchSink* sink = nullptr;
    absl::btree_map<int64_t, WatcherId> watchers;  // By watch_id.
    int64_t next_watch_id = 0;
    // The watchers that must read history, keyed by Watcher::turn, which is the
    // order in which they are served.
    absl::btree_map<uint64_t, WatcherId> behind;
    size_t future = 0;
    bool is_to_read = false;  // True if the stream is in `to_read_`.
    bool wants_progress = false;
  };

  struct History {
    etcdserverpb::WatchResponse response;
    Revision next = 0;
  };

  // Returns the reason to reject `request`, or an empty string if it is valid.
  absl::string_view Refusal(
      const Stream& stream, const KeyRange& range,
      const etcdserverpb::WatchCreateRequest& request) const;
  etcdserverpb::WatchResponse ResponseFor(int64_t watch_id) const;

  // `Enter` adds the watcher to the container that matches its `next` revision.
  // `Leave` removes it from that container.
  void Enter(WatcherId id, Watcher& watcher);
  void Leave(WatcherId id, const Watcher& watcher);
  void Remove(WatcherId id);
  void ReadLater(WatchStreamId id, Stream& stream);

  void SendEvents(Watcher& watcher, etcdserverpb::WatchResponse response);
  absl::Status CatchUp(WatcherId id, Stream& stream, int64_t rows_max);
  absl::StatusOr<History> ReadHistory(const Watcher& watcher, int64_t rows_max);
  // Responds to a pending progress request once all watchers of the stream are
  // live.
  void AnswerProgress(Stream& stream);

  Store& rows_;
  Revision revision_;  // The last published revision.
  absl::btree_map<WatchStreamId, Stream> streams_;
  absl::btree_map<WatcherId, Watcher> watchers_;
  WatchStreamId next_stream_ = 1;
  WatcherId next_watcher_ = 1;
  uint64_t next_turn_ = 1;

  WatchIndex index_;
  // Watchers of future revisions, ordered by their start revision.
  absl::btree_set<std::pair<Revision, WatcherId>> future_;
  // A round-robin queue of streams with lagging watchers. It may contain
  // streams that have been closed.
  std::deque<WatchStreamId> to_read_;
  absl::btree_set<WatcherId> to_notify_;  // Watchers with progress_notify.
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_WATCH_HUB_H_
