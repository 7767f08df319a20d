// Delivers changes to watchers. The hub does no networking: it sends responses
// to a WatchSink, which signals backpressure.
//
// A watcher is live once it has been sent everything up to the current
// revision. The cost of a write depends only on the live watchers that it
// matches. A watcher that starts in the past, or whose sink was full, lags and
// must catch up. The hub reads history into a window, starting at the oldest
// lagging watcher, and serves every watcher that the window reaches. So all of
// them share one pass over the history.

#ifndef JACO_KV_WATCH_WATCH_HUB_H_
#define JACO_KV_WATCH_WATCH_HUB_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/memory_limits.h"
#include "jaco/kv/store/store.h"
#include "jaco/kv/watch/history_window.h"
#include "jaco/kv/watch/large_revision.h"
#include "jaco/kv/watch/watch_events.h"
#include "jaco/kv/watch/watch_index.h"

namespace jaco::kv {

// The maximum number of watchers across all streams. Further watchers are
// rejected.
inline constexpr size_t kWatchersMax = 1'000'000;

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
  explicit WatchHub(Store& rows, const MemoryLimits& limits = {})
      : rows_(rows), limits_(limits), revision_(rows.revision()) {}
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

  // Call this when the store has reached a later revision without events, as
  // when a snapshot has replaced it. Watchers read the changes that they missed
  // from history.
  void OnStoreReplaced();

  // Call this when the store was replaced because its history was wrong. The
  // new store may be at any revision. Cancels all watchers as if their
  // revisions were compacted, so clients discard what they received and read
  // the keys again.
  void OnHistoryDiscarded();

  // Call this when the stream's sink accepts events again.
  void OnWritable(WatchStreamId stream);

  // Returns true if `Step` should be called.
  bool HasWork() const { return !ready_.empty(); }
  // The same, but only for streams that need nothing before `revision`.
  bool HasWorkFrom(Revision revision) const {
    return HasWork() && ready_by_revision_.rbegin()->first >= revision;
  }
  // Advances lagging watchers. Reads and sends up to about `rows_max` changes,
  // but never splits a revision. Propagates errors from the store.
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
  };

  struct Stream {
    WatchSink* sink = nullptr;
    absl::btree_map<int64_t, WatcherId> watchers;  // By watch_id.
    int64_t next_watch_id = 0;
    // The lagging watchers, ordered by Watcher::next.
    absl::btree_set<std::pair<Revision, WatcherId>> behind;
    size_t future = 0;
    bool wants_progress = false;
  };

  // How much more the current step may send.
  struct Budget {
    int64_t rows = 0;
    int64_t bytes = 0;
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
  void CancelAsCompacted(WatcherId id, Revision compacted,
                         absl::string_view reason = "");
  // Updates the stream's entries in `ready_` and `ready_by_revision_`.
  void UpdateReady(WatchStreamId id, const Stream& stream);

  void SendEvents(Watcher& watcher, etcdserverpb::WatchResponse response);

  // Cancels up to `count_max` watchers whose next revision is compacted.
  // Returns false if that may not have been all of them.
  bool CancelCompactedWatchers(int64_t count_max);
  // Advances the pass that starts at the oldest watcher.
  absl::Status StepPass(int64_t rows_max);
  // Advances the watchers of the next stream that are closest to being live.
  absl::Status StepRoundRobin(int64_t rows_max);
  bool ShouldWindowGrow();
  // These advance the watchers whose next revision is too large for a window.
  void BeginLargeRevision(Revision revision);
  absl::Status StepLargeRevision(int64_t rows_max);
  // Returns the watchers of ready streams that need `revision` next.
  std::vector<WatcherId> WaitingFor(Revision revision) const;
  // Serves the watchers of `stream` that are in `window`, while it has room.
  // Returns false if `budget` ran out first.
  bool Serve(WatchStreamId stream, const HistoryWindow& window, Budget& budget);

  // Responds to a pending progress request once all watchers of the stream are
  // live.
  void AnswerProgress(Stream& stream);

  Store& rows_;
  const MemoryLimits limits_;
  Revision revision_;  // The last published revision.
  absl::btree_map<WatchStreamId, Stream> streams_;
  absl::btree_map<WatcherId, Watcher> watchers_;
  WatchStreamId next_stream_ = 1;
  WatcherId next_watcher_ = 1;

  int64_t key_bytes_ = 0;  // Of the ranges of all watchers.
  WatchIndex index_;
  // Watchers of future revisions, ordered by their start revision.
  absl::btree_set<std::pair<Revision, WatcherId>> future_;
  absl::btree_set<WatcherId> to_notify_;  // Watchers with progress_notify.

  // The streams that have lagging watchers and had room when last asked, each
  // with the oldest revision that it needs.
  absl::btree_map<WatchStreamId, Revision> ready_;
  absl::btree_set<std::pair<Revision, WatchStreamId>> ready_by_revision_;
  size_t lagging_ = 0;  // The number of lagging watchers.
  // Kept while watchers lag, since a stream that is full will need it again.
  std::optional<HistoryWindow> window_;
  bool is_loading_ = false;  // True until `window_` is complete and indexed.
  size_t waiting_ = 0;  // Watchers in the window when they were last counted.
  std::optional<LargeRevision> large_;  // Kept for the same reason.
  uint64_t steps_ = 0;
  WatchStreamId round_robin_ = 0;  // The stream that last had its turn.
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_WATCH_HUB_H_
