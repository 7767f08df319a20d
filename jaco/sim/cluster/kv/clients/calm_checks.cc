#include "jaco/sim/cluster/kv/clients/calm_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/clients/etcd_client.h"
#include "jaco/sim/cluster/kv/clients/lock_client.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/clients/watch_client.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/world/profile.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim::key_api {

CalmChecks::CalmChecks(ClientContext& context, Runner& runner,
                       std::deque<WatchClient>& watchers)
    : context_(context),
      world_(context.world()),
      runner_(runner),
      watchers_(watchers),
      prng_(MakeStream(world_.seed(), Stream::kKeyAuth, 1)) {
  for (int i = 0; i < 4; ++i) {
    clients_.emplace_back(context, absl::StrCat("final client ", i));
  }
}

bool CalmChecks::Run() {
  const Profile& profile = context_.profile();
  // The feature level never rises if a fault has removed a server from the
  // configuration before that server could announce its own level.
  if (!world_.checkers().state().machine().Has(fsm::Feature::kKeys)) {
    return WatchesCatchUp() && CloseWatches();
  }
  return WatchesCatchUp() && Do(Share(PutOf("za", "last"))) &&
         WatchesCatchUp() && CloseWatches() && RequestsAreServed() &&
         WatchesSurviveSnapshot() &&
         (prng_.Chance(1, 2) || DeposedLeaderServesNothingStale()) &&
         (!profile.alarms || (AlarmsWork() && FullStoreRecovers())) &&
         (prng_.Chance(2, 3) || SnapshotIsComplete()) &&
         (!profile.large_values ||
          (prng_.Chance(2, 3) ? LargeValuesWork() : LargestRequestsWork())) &&
         (!profile.many_keys || ManyKeysWork()) && TimersWork() &&
         IdleStoreServesWatches() && MembersAgree() && HistoryIsCompacted();
}

bool CalmChecks::Sleep(Duration time) {
  context_.After(time, [] {});
  return runner_.RunUntil(world_.now() + time, "", [] { return false; });
}

bool CalmChecks::Await(absl::string_view goal, absl::FunctionRef<bool()> done,
                       std::optional<Duration> limit) {
  const Instant deadline = world_.now() + limit.value_or(TimeLimit());
  while (!done() && world_.now() < deadline) {
    if (!Sleep(Milliseconds(50))) return false;
  }
  return runner_.RunUntil(deadline, goal, done);
}

bool CalmChecks::Eventually(absl::FunctionRef<std::string()> attempt) {
  const Instant deadline = world_.now() + TimeLimit();
  for (;;) {
    const std::string problem = attempt();
    if (problem.empty()) return !world_.findings().first().has_value();
    if (world_.now() >= deadline) {
      return runner_.RunUntil(deadline, problem, [] { return false; });
    }
    if (!Sleep(world_.options().election_timeout / 4)) return false;
  }
}

bool CalmChecks::Try(const MessagePtr& request, NodeNumber server) {
  EtcdClient& client = clients_.front();
  if (client.busy()) return false;  // The run has ended during an earlier call.
  client.UseLeader();
  client.settings().timeout = TimeLimit() / 3;
  client.settings().half_closes = true;
  if (server != kWorld && context_.IsMember(server)) {
    client.settings().server = server;
  }
  client.Call(request, [this](const Outcome& outcome) { last_ = outcome; });
  return runner_.RunUntil(world_.now() + TimeLimit(), "a call ends",
                          [&] { return !client.busy(); });
}

bool CalmChecks::Do(const MessagePtr& request, NodeNumber server) {
  return Eventually([&]() -> std::string {
    // A member may lag behind the end of an alarm or of auth.
    if (Try(request, server) && !IsTransient(last_) &&
        !last_.FailedWith(Error::kNoSpace) &&
        !last_.FailedWith(Error::kCorrupt) &&
        !last_.FailedWith(Error::kUserNameEmpty) &&
        !last_.FailedWith(Error::kInvalidAuthToken)) {
      return "";
    }
    return absl::StrCat("node ", clients_.front().settings().server,
                        " serves a ", request->GetDescriptor()->name(),
                        last_.ok() ? "" : " after the " + last_.Text());
  });
}

MessagePtr CalmChecks::DrawRequest() {
  constexpr absl::string_view kKinds[] = {
      "etcd-put",      "etcd-range",     "etcd-delete",  "etcd-txn",
      "etcd-read-txn", "etcd-invalid",   "etcd-compact", "etcd-grant",
      "etcd-revoke",   "etcd-ttl",       "etcd-hash",    "etcd-status",
      "etcd-evict",    "etcd-defragment"};
  if (prng_.Chance(1, 12)) {
    return LeaseRequest<pb::LeaseKeepAliveRequest>(Random().DrawLease());
  }
  return Random().For(kKinds[prng_.Below(std::size(kKinds))]);
}

// During faults, a request that always hangs or fails looks like their victim.
bool CalmChecks::RequestsAreServed() {
  for (int i = 0; i < 16; ++i) {
    const MessagePtr request = DrawRequest();
    if (!Do(request, context_.DrawServer(prng_))) return false;
  }
  return true;
}

WatchClient& CalmChecks::OpenWatcher() {
  WatchClient& watcher = watchers_.emplace_back(
      context_, absl::StrCat("watcher ", watchers_.size()));
  watcher.Open(context_.DrawServer(prng_), nullptr, /*require_leader=*/false);
  return watcher;
}

// Each request must get its response without a later write or request that
// wakes the server.
bool CalmChecks::IdleStoreServesWatches() {
  WatchClient& watcher = OpenWatcher();
  const NodeNumber node = watcher.server();
  for (int round = 0; round < 4 && watcher.server() == node; ++round) {
    pb::WatchCreateRequest request = Random().DrawWatch();
    request.set_watch_id(round + 1);
    watcher.Send(Share(request));
    watcher.Send(Share(pb::WatchProgressRequest()));
    if (prng_.Chance(1, 3)) {
      pb::WatchCancelRequest cancel;
      cancel.set_watch_id(request.watch_id());
      watcher.Send(Share(cancel));
    }
    if (prng_.Chance(1, 8)) watcher.HalfClose();
    if (!WatchesCatchUp()) return false;
    if (prng_.Chance(1, 2) &&
        !(Do(Random().For("etcd-put")) && WatchesCatchUp())) {
      return false;
    }
  }
  return MetricsAreRight(node) && CloseWatches();
}

bool CalmChecks::WatchesCatchUp() {
  for (WatchClient& watcher : watchers_) {
    if (!Await("", [&] { return watcher.IsUpToDate(); })) return false;
    if (!watcher.IsUpToDate()) watcher.ReportMissing();
  }
  return !world_.findings().first().has_value();
}

bool CalmChecks::CloseWatches() {
  context_.After(Duration(), [this] {
    for (WatchClient& watcher : watchers_) watcher.Close();
  });
  return Sleep(Milliseconds(1));
}

bool CalmChecks::ToleratesFailure() {
  const NodeNumber leader = world_.Leader();
  return leader != kWorld &&
         world_.node(leader).server()->raft()->configuration().voters.size() >=
             3;
}

void CalmChecks::SetIsolated(NodeNumber node, bool is_isolated) {
  const auto change = is_isolated ? &Fabric::Cut : &Fabric::Mend;
  for (NodeNumber other = 1; other <= world_.servers(); ++other) {
    if (other == node) continue;
    (world_.fabric().*change)(node, other);
    (world_.fabric().*change)(other, node);
  }
}

// The leader is paused while its successor revokes a lease, which changes the
// response to each of the requests that wait for the old leader.
bool CalmChecks::DeposedLeaderServesNothingStale() {
  constexpr int64_t kLease = 906;
  v3electionpb::CampaignRequest campaign;
  campaign.set_name("xdeposed");
  campaign.set_lease(kLease);
  if (!Do(GrantOf(kLease, kTtlLimit)) || !Do(Share(campaign))) return false;
  if (!ToleratesFailure()) return true;
  const NodeNumber old = world_.Leader();
  const Duration election = world_.options().election_timeout;
  const auto range = RequestFor<pb::RangeRequest>(QueueOf(campaign.name()));
  pb::TxnRequest txn;
  *txn.add_success()->mutable_request_range() = range;
  const MessagePtr revoke = LeaseRequest<pb::LeaseRevokeRequest>(kLease);
  std::vector<MessagePtr> requests = {
      Share(range),
      Share(txn),
      LeaderRequestOf(campaign.name()),
      LeaseRequest<pb::LeaseKeepAliveRequest>(kLease),
      LeaseRequest<pb::LeaseTimeToLiveRequest>(kLease),
      Share(pb::LeaseLeasesRequest())};
  // A write may make the leader notice how much time has passed.
  if (prng_.Chance(1, 4)) {
    requests.insert(requests.end(), {Share(campaign), GrantOf(kLease, 2)});
  }
  SetIsolated(old, true);
  world_.Pause(old);
  const auto is_deposed = [&] { return world_.Leader() != old; };
  if (!Await("", is_deposed, election * 6) || (is_deposed() && !Try(revoke)))
    return false;
  // The requests must precede the timer that makes the leader step down.
  world_.queue().PostponeTimers(old, Milliseconds(10));
  world_.Resume(old);
  for (const MessagePtr& request : requests) {
    EtcdClient& client = late_clients_.emplace_back(
        context_, absl::StrCat("late client ", late_clients_.size()));
    client.UseLeader();
    client.settings().server = old;
    client.settings().timeout = TimeLimit();
    const auto ignore = [](const Outcome&) {};
    Is<pb::RangeRequest>(*request) && prng_.Chance(1, 3)
        ? client.Stream({request}, ignore)
        : client.Call(request, ignore);
  }
  if (!Sleep(election / 4)) return false;
  SetIsolated(old, false);
  return Await("the calls of a deposed leader end",
               [&] {
                 return std::ranges::none_of(late_clients_, &EtcdClient::busy);
               }) &&
         Do(revoke);
}

// During the faults, most snapshots go to members that have just started and
// have no watches. This isolates a running member until it needs one.
bool CalmChecks::WatchesSurviveSnapshot() {
  const uint64_t entries = world_.options().snapshot_entries;
  const NodeNumber leader = world_.Leader();
  NodeNumber node = context_.DrawServer(prng_);
  if (node == leader) node = context_.DrawServer(prng_);
  if (entries > 32 || leader == node || !ToleratesFailure()) return true;
  const auto write = [&](uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) {
      if (!Try(Share(PutOf("zb", absl::StrCat(i))))) return false;
      if (!last_.ok()) break;
    }
    return true;
  };
  if (!Do(Share(PutOf("za", "before")), node)) return false;
  SetIsolated(node, true);
  if (!write(10)) return false;
  // A short run may have had no watcher.
  (watchers_.empty() ? OpenWatcher() : watchers_.front()).StallOn(node, prng_);
  // The leader keeps its log until the key store is flushed, which Defragment
  // does.
  for (int round = 0; round < 2 && last_.ok(); ++round) {
    if (!write(entries) || !Try(Share(pb::DefragmentRequest())) ||
        !Sleep(world_.options().election_timeout))
      return false;
  }
  SetIsolated(node, false);
  return WatchesCatchUp() && CloseWatches();
}

void CalmChecks::WatchBulkKeys(int64_t start) {
  WatchClient& watcher = OpenWatcher();
  auto request = RequestFor<pb::WatchCreateRequest>(bulk_);
  request.set_start_revision(start);
  request.set_prev_kv(true);
  request.set_fragment(prng_.Chance(3, 4));
  watcher.Send(Share(request));
  // A watch that matches few changes uses the index of the history.
  request.set_key(absl::StrCat(kBulkKeys, 1));
  request.clear_range_end();
  watcher.Send(Share(request));
  watcher.Send(Share(pb::WatchProgressRequest()));
}

bool CalmChecks::DiscardBulkKeys() {
  if (!Do(Share(RequestFor<pb::DeleteRangeRequest>(bulk_))) ||
      !WatchesCatchUp() || !CloseWatches() ||
      !Do(Share(PutOf("za", "after")))) {
    return false;
  }
  pb::CompactionRequest compaction;
  compaction.set_revision(latest().revision);
  return Do(Share(compaction));
}

// The values add up to two chunks of a RangeStream and two watch fragments.
bool CalmChecks::LargeValuesWork() {
  const int64_t first = latest().revision + 1;
  const auto put = [&](int key, size_t bytes) {
    return Do(
        Share(PutOf(absl::StrCat(kBulkKeys, key), std::string(bytes, 'v'))));
  };
  for (int key = 2; key < 6; ++key) {
    if (!put(key, 530'000)) return false;
  }
  if (!put(6, 1)) return false;
  auto range = RequestFor<pb::RangeRequest>(bulk_);
  if (prng_.Chance(1, 2))
    range.set_limit(static_cast<int64_t>(prng_.Between(2, 5)));
  EtcdClient& reader = clients_.back();
  reader.UseLeader();
  reader.settings().read_pause = Milliseconds(200);
  reader.Stream({Share(range)}, [](const Outcome&) {});
  WatchBulkKeys(prng_.Chance(1, 2) ? first : 0);
  // The later chunks must not show this write.
  return Sleep(Milliseconds(50)) && put(6, 2) &&
         Await("a RangeStream ends", [&] { return !reader.busy(); }) &&
         Do(Share(range), context_.DrawServer(prng_)) && DiscardBulkKeys();
}

// With its previous value, the second put is an event that exceeds a fragment.
bool CalmChecks::LargestRequestsWork() {
  const std::string half(kRequestBytesLimit / 2, 'v');
  pb::TxnRequest txn;
  *txn.add_success()->mutable_request_put() = PutOf("y2", half);
  *txn.add_failure()->mutable_request_put() = PutOf("y3", half);
  pb::PutRequest second = PutOf("y2", half);
  second.set_prev_kv(true);
  WatchBulkKeys(latest().revision + 1);
  for (const MessagePtr& request :
       {Share(std::move(txn)), Share(PutOf("y2", half + half)),
        Share(RequestFor<pb::DeleteRangeRequest>({"y" + half, "y" + half})),
        Share(PutOf("y2", half + half.substr(100))),
        Share(std::move(second))}) {
    if (!Do(request, context_.DrawServer(prng_))) return false;
  }
  return DiscardBulkKeys();
}

// The store reads, deletes and replays 1,000 keys in one step.
bool CalmChecks::ManyKeysWork() {
  constexpr int64_t kLease = 900;
  const int64_t first = latest().revision + 1;
  if (!Do(GrantOf(kLease, kTtlLimit))) return false;
  for (int key = 0; key < 1100;) {
    pb::TxnRequest txn;
    while (txn.success_size() < 110) {
      *txn.add_success()->mutable_request_put() =
          PutOf(absl::StrCat(kBulkKeys, key++), "", kLease);
    }
    if (!Do(Share(std::move(txn)))) return false;
  }
  WatchBulkKeys(first + static_cast<int64_t>(prng_.Below(2)));
  for (int i = 0; i < 4; ++i) {
    auto range = Random().DrawRange();
    range.set_key(bulk_.key);
    range.set_range_end(bulk_.end);
    if (i == 0) range.set_limit(static_cast<int64_t>(prng_.Between(999, 1001)));
    if (!Do(Share(range))) return false;
  }
  pb::HashKVRequest hash;
  hash.set_revision(latest().revision);
  return Do(Share(hash)) &&
         (prng_.Chance(1, 2) ||
          Do(LeaseRequest<pb::LeaseRevokeRequest>(kLease))) &&
         DiscardBulkKeys();
}

}  // namespace jaco::sim::key_api
