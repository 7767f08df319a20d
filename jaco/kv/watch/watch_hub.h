// Tells clients what changes. Knows no network: answers go to a sink that says
// when it has room.
//
// A watcher is live when it has been sent everything up to the present; then a
// write costs only the watchers that it concerns. One that begins in the past,
// or whose sink had no room, reads history a slice at a time until it is live.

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
#include "jaco/etcd/proto/rpc.pb.h"
#include "jaco/kv/machine/machine.h"
#include "jaco/kv/rows.h"
#include "jaco/kv/watch/watch_events.h"
#include "jaco/kv/watch/watch_index.h"

namespace jaco::kv {

// All streams together have no more; further watchers are refused.
inline constexpr size_t kWatchersMax = 1'000'000;
// In one response from history.
inline constexpr int64_t kResponseRevisionsMax = 1000;
// A response from history ends with the revision that makes it larger.
inline constexpr int64_t kResponseBytesMax = int64_t{1} << 20;

// The stream of one client.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  // Whether it wants more events. Once it did not and does again, its owner
  // calls WatchHub::OnRoom.
  virtual bool HasRoom() const = 0;
  // Takes the next response of the stream; headers have the revision alone. The
  // answers to requests come without regard to room: do not read further
  // requests while there is none. Must not call the hub.
  virtual void Send(etcdserverpb::WatchResponse response) = 0;
};

using WatchStreamId = uint64_t;

// Single-threaded, with the machine whose events it is given.
class WatchHub {
 public:
  // `rows` must outlive the hub.
  explicit WatchHub(Rows& rows) : rows_(rows), revision_(rows.revision()) {}
  WatchHub(const WatchHub&) = delete;
  WatchHub& operator=(const WatchHub&) = delete;

  // `sink` must outlive the stream.
  WatchStreamId Open(WatchSink* sink);
  void Close(WatchStreamId stream);

  // The client's requests.
  void Create(WatchStreamId stream,
              const etcdserverpb::WatchCreateRequest& request);
  void Cancel(WatchStreamId stream, int64_t watch_id);
  void RequestProgress(WatchStreamId stream);
  // Answers a create request that something else stands against.
  void Refuse(WatchStreamId stream, absl::string_view reason);

  // Whether anybody needs the changes of the next revisions.
  bool HasWatchers() const { return !watchers_.empty(); }
  size_t watchers() const { return watchers_.size(); }
  // Takes the next revision, before anything else is called.
  void Publish(const Events& events);

  // The rows were replaced by those of a later revision, as a snapshot has
  // them. Watchers read from history what they missed.
  void OnRowsReplaced();

  // The sink has room again.
  void OnRoom(WatchStreamId stream);

  // Whether to call Step.
  bool HasWork() const { return !to_read_.empty(); }
  // Sends some history to one watcher: reads about `rows_max` changes, but a
  // revision whole. Errors: those of the rows.
  absl::Status Step(int64_t rows_max);

  // Tells the live watchers that asked for it how far they are, if they had no
  // event since the last call.
  void NotifyProgress();

 private:
  enum class State : uint8_t {
    kLive,    // in index_
    kFuture,  // in future_: its first revision is not the next one
    kBehind,  // in the stream's list
  };

  struct Watcher {
    WatchStreamId stream = 0;
    int64_t watch_id = 0;
    KeyRange range;
    EventOptions options;
    bool fragment = false;
    bool had_events = false;  // since the last NotifyProgress
    State state = State::kLive;
    Revision next = 0;  // unless live: the first revision that it was not sent
    uint64_t turn = 0;  // if behind
  };

  struct Stream {
    WatchSink* sink = nullptr;
    absl::btree_map<int64_t, WatcherId> watchers;  // by watch_id
    int64_t next_watch_id = 0;
    absl::btree_map<uint64_t, WatcherId> behind;  // by turn
    size_t future = 0;
    bool is_to_read = false;  // in to_read_
    bool wants_progress = false;
  };

  struct History {
    etcdserverpb::WatchResponse response;
    Revision next = 0;
  };

  // Why the request cannot be; empty if it can.
  absl::string_view Refusal(
      const Stream& stream, const KeyRange& range,
      const etcdserverpb::WatchCreateRequest& request) const;
  etcdserverpb::WatchResponse ResponseFor(int64_t watch_id) const;

  // Puts the watcher where its `next` belongs, or takes it out of there.
  void Enter(WatcherId id, Watcher& watcher);
  void Leave(WatcherId id, const Watcher& watcher);
  void Remove(WatcherId id);
  void ReadLater(WatchStreamId id, Stream& stream);

  void SendEvents(Watcher& watcher, etcdserverpb::WatchResponse response);
  absl::Status CatchUp(WatcherId id, Stream& stream, int64_t rows_max);
  absl::StatusOr<History> ReadHistory(const Watcher& watcher, int64_t rows_max);
  // Answers the request for progress once all watchers of the stream are live.
  void AnswerProgress(Stream& stream);

  Rows& rows_;
  Revision revision_;  // the last one that was published
  absl::btree_map<WatchStreamId, Stream> streams_;
  absl::btree_map<WatcherId, Watcher> watchers_;
  WatchStreamId next_stream_ = 1;
  WatcherId next_watcher_ = 1;
  uint64_t next_turn_ = 1;

  WatchIndex index_;
  absl::btree_set<std::pair<Revision, WatcherId>> future_;  // by first revision
  // Streams with watchers that are behind, in turn; some may be closed.
  std::deque<WatchStreamId> to_read_;
  absl::btree_set<WatcherId> to_notify_;  // those with progress_notify
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_WATCH_HUB_H_
