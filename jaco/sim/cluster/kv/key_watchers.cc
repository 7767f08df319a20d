#include "jaco/sim/cluster/kv/key_watchers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/key_requests.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// The average delay before a client reconnects, and the average time for which
// a slow client stops reading.
constexpr Duration kWatchRetryPause = Milliseconds(40);
constexpr Duration kNap = Milliseconds(500);
// How long a watcher stays on one server at the end of the run. The stay is
// short because a server that is partitioned, or was removed without learning
// of it, never sends an event.
constexpr Duration kStayAtEnd = Milliseconds(250);

}  // namespace

KeyWatchers::KeyWatchers(World& world, const KeyHistory& history,
                         const KeyClients& clients, uint64_t seed,
                         const std::vector<Operation>& operations)
    : world_(world),
      history_(history),
      clients_(clients),
      owner_(world.queue().NewOwner()),
      agenda_(operations, ClusterClientKinds(world.options()).watchers) {
  for (uint32_t i = 0; i < agenda_.clients(); ++i) {
    Add(MakeStream(seed, Stream::kKeys, 5, i), i);
  }
}

void KeyWatchers::Add(Prng prng, uint32_t number) {
  const std::string key = absl::StrCat("k", prng.Below(KeyRequests::kKeys));
  const std::string range_end = prng.Chance(2, 3) ? "l" : "";
  const bool prev_kv = prng.Chance(1, 2);
  const bool slow = prng.Chance(1, 2);
  watchers_.push_back({.number = number,
                       .prng = prng,
                       .key = key,
                       .range_end = range_end,
                       .prev_kv = prev_kv,
                       .slow = slow,
                       .seen = WatchHistory(absl::StrCat("watcher ", number),
                                            key, range_end, prev_kv)});
  Rest(watchers_.back());
  if (slow) Read(watchers_.back(), true);
}

void KeyWatchers::Rest(Watcher& watcher) {
  const Operation* next = agenda_.Next(watcher.number, world_.now());
  if (next == nullptr) return;
  world_.queue().Schedule(next->at, owner_, {EventKind::kClient, kWorld},
                          [this, &watcher, next] {
                            if (finishing_) return;
                            watcher.prng = Prng(next->draw);
                            MoveOn(watcher, Duration());
                            Rest(watcher);
                          });
}

void KeyWatchers::MoveOn(Watcher& watcher, Duration pause) {
  world_.queue().Cancel(watcher.next);
  auto server =
      static_cast<NodeNumber>(watcher.prng.Between(1, world_.servers()));
  if (finishing_ && world_.Leader() != kWorld) server = world_.Leader();
  watcher.next = world_.queue().Schedule(
      world_.now() + watcher.prng.Tail(pause), owner_,
      {EventKind::kClient, kWorld, server},
      [this, &watcher, server] { Connect(watcher, server); });
}

// A watcher that has not started yet randomly watches from either the current
// revision or an old one.
void KeyWatchers::Connect(Watcher& watcher, NodeNumber server) {
  watcher.call = nullptr;
  EtcdPort* port = world_.node(server).etcd();
  if (port == nullptr || world_.queue().IsPaused(server)) {
    return MoveOn(watcher, kWatchRetryPause);
  }
  if (!watcher.begun && watcher.prng.Chance(1, 2)) {
    const int64_t first = clients_.compacted() + 1;
    const int64_t last = std::max(first, history_.told());
    watcher.seen.OnStart(static_cast<int64_t>(watcher.prng.Between(
        static_cast<uint64_t>(first), static_cast<uint64_t>(last))));
    watcher.begun = true;
  }
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& wanted = *request.mutable_create_request();
  wanted.set_key(watcher.key);
  wanted.set_range_end(watcher.range_end);
  wanted.set_prev_kv(watcher.prev_kv);
  if (watcher.begun) wanted.set_start_revision(watcher.seen.next());
  if (world_.trace().watched()) {
    world_.trace().ShowOn(watcher.seen.name(), EventKind::kWatch, server,
                          absl::StrCat("requested ", MessageText(wanted)));
  }
  watcher.call = std::make_unique<EtcdCall>(
      port, "/etcdserverpb.Watch/Watch",
      [this, &watcher](const google::protobuf::Message& message) {
        OnAnswer(watcher, message);
      },
      [this, &watcher](const absl::Status&) {
        world_.trace().ShowOn(watcher.seen.name(), EventKind::kWatch, kWorld,
                              "closed");
        MoveOn(watcher, kWatchRetryPause);
      });
  if (finishing_) MoveOn(watcher, kStayAtEnd);
  watcher.call->SendLast(std::move(request));
}

void KeyWatchers::OnAnswer(Watcher& watcher,
                           const google::protobuf::Message& message) {
  const auto& response =
      static_cast<const etcdserverpb::WatchResponse&>(message);
  if (world_.trace().watched()) {
    world_.trace().ShowOn(watcher.seen.name(), EventKind::kWatch, kWorld,
                          DeliveryText(response));
  }
  if (response.canceled()) {
    // Changes up to the compacted revision can no longer be delivered.
    watcher.seen.OnStart(
        std::max(watcher.seen.next(), response.compact_revision() + 1));
    return MoveOn(watcher, kWatchRetryPause);
  }
  if (response.created() && !std::exchange(watcher.begun, true)) {
    watcher.seen.OnStart(response.header().revision() + 1);
  }
  watcher.seen.OnResponse(response, world_.findings(), world_.now());
}

void KeyWatchers::Read(Watcher& watcher, bool reads) {
  world_.trace().ShowOn(watcher.seen.name(), EventKind::kWatch, kWorld,
                        reads || finishing_ ? "resumed" : "paused");
  if (watcher.call != nullptr) watcher.call->SetWritable(reads || finishing_);
  if (finishing_) return;
  world_.queue().Schedule(world_.now() + watcher.prng.Tail(kNap), owner_,
                          {EventKind::kClient, kWorld},
                          [this, &watcher, reads] { Read(watcher, !reads); });
}

void KeyWatchers::Finish() {
  finishing_ = true;
  for (Watcher& watcher : watchers_) {
    Read(watcher, true);
    MoveOn(watcher, kWatchRetryPause);
  }
}

bool KeyWatchers::HaveAll() {
  return std::all_of(watchers_.begin(), watchers_.end(),
                     [this](Watcher& watcher) {
                       return watcher.begun &&
                              watcher.seen.HasAll(history_, world_.findings());
                     });
}

}  // namespace jaco::sim
