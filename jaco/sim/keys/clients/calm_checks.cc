#include "jaco/sim/keys/clients/calm_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/keys/clients/client_context.h"
#include "jaco/sim/keys/clients/etcd_client.h"
#include "jaco/sim/keys/clients/lock_client.h"
#include "jaco/sim/keys/clients/profile.h"
#include "jaco/sim/keys/clients/random_requests.h"
#include "jaco/sim/keys/clients/watch_client.h"
#include "jaco/sim/keys/model/etcd_model.h"
#include "jaco/sim/keys/model/messages.h"
#include "jaco/sim/keys/model/reads.h"
#include "jaco/sim/keys/model/request_rules.h"
#include "jaco/sim/runner.h"
#include "jaco/sim/world.h"

namespace jaco::sim::key_api {
namespace {

class CalmChecks {
 public:
  CalmChecks(ClientContext& context, Runner& runner,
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

  bool Run() {
    const Profile& profile = context_.profile();
    // The feature level never rises if a fault has removed a server from the
    // configuration before that server could announce its own level.
    if (!world_.checkers().state().machine().Has(fsm::Feature::kKeys)) {
      return WatchesCatchUp() && CloseWatches();
    }
    return WatchesCatchUp() && Do(Share(PutOf("za", "last"))) &&
           WatchesCatchUp() && CloseWatches() &&
           (!profile.large_values || LargeValuesWork()) &&
           (!profile.many_keys || ManyKeysWork()) && TimersWork() &&
           MembersAgree() &&
           (profile.retention == Duration() ||
            Await("old revisions are compacted",
                  [this, revision = latest().revision] {
                    return latest().compacted >= revision;
                  }));
  }

 private:
  const State& latest() const { return context_.model().latest(); }
  Duration TimeLimit() const { return world_.options().liveness_time * 2; }

  bool Sleep(Duration time) {
    context_.After(time, [] {});
    return runner_.RunUntil(world_.now() + time, "", [] { return false; });
  }
  // Polls `done`. An empty `goal` makes the end of `limit` no violation.
  bool Await(absl::string_view goal, absl::FunctionRef<bool()> done,
             std::optional<Duration> limit = std::nullopt);
  // Repeats `request` until the store executes it.
  bool Do(const MessagePtr& request, NodeNumber server = kWorld);
  void WatchBulkKeys(int64_t start);
  bool DiscardBulkKeys();

  bool WatchesCatchUp();
  bool CloseWatches();
  bool LargeValuesWork();
  bool ManyKeysWork();
  bool TimersWork();
  bool LocksAreHandedOn();
  bool LeasesExpire();
  bool MembersAgree();

  ClientContext& context_;
  World& world_;
  Runner& runner_;
  std::deque<WatchClient>& watchers_;
  Prng prng_;
  std::deque<EtcdClient> clients_;
  const Span bulk_ = {kBulkKeys, kPlainKeys};
};

bool CalmChecks::Await(absl::string_view goal, absl::FunctionRef<bool()> done,
                       std::optional<Duration> limit) {
  const Instant deadline = world_.now() + limit.value_or(TimeLimit());
  while (!done() && world_.now() < deadline) {
    if (!Sleep(Milliseconds(50))) return false;
  }
  return runner_.RunUntil(deadline, goal, done);
}

bool CalmChecks::Do(const MessagePtr& request, NodeNumber server) {
  const Instant deadline = world_.now() + TimeLimit();
  EtcdClient& client = clients_.front();
  Outcome last;
  for (;;) {
    client.UseLeader();
    client.settings().timeout = TimeLimit() / 3;
    if (server != kWorld && context_.IsMember(server)) {
      client.settings().server = server;
    }
    client.Call(request, [&last](const Outcome& outcome) { last = outcome; });
    const std::string goal =
        absl::StrCat("node ", client.settings().server, " serves a ",
                     request->GetDescriptor()->name(),
                     last.ok() ? "" : " after the " + last.Text());
    if (!runner_.RunUntil(deadline, goal, [&] { return !client.busy(); })) {
      return false;
    }
    // A member may lag behind the end of an alarm or of auth.
    if (!IsTransient(last) && !last.FailedWith(Error::kNoSpace) &&
        !last.FailedWith(Error::kCorrupt) &&
        !last.FailedWith(Error::kUserNameEmpty) &&
        !last.FailedWith(Error::kInvalidAuthToken)) {
      return true;
    }
    if (!Sleep(world_.options().election_timeout / 4)) return false;
  }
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

void CalmChecks::WatchBulkKeys(int64_t start) {
  WatchClient& watcher = watchers_.emplace_back(
      context_, absl::StrCat("watcher ", watchers_.size()));
  watcher.Open(context_.DrawServer(prng_), nullptr, /*require_leader=*/false);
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
  if (!put(6, 1) || !put(7, kRequestBytesLimit)) return false;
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
         DiscardBulkKeys();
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
    auto range =
        RandomRequests(context_.model(), context_.profile(), prng_).DrawRange();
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

// An idle watch stays open while the checks of locks and leases take their
// time.
bool CalmChecks::TimersWork() {
  WatchClient& watcher = watchers_.emplace_back(context_, "idle watcher");
  watcher.Open(context_.DrawServer(prng_), nullptr, /*require_leader=*/false);
  auto request = RequestFor<pb::WatchCreateRequest>({kLockKeys, kBulkKeys});
  request.set_progress_notify(true);
  request.add_filters(pb::WatchCreateRequest::NOPUT);
  request.add_filters(pb::WatchCreateRequest::NODELETE);
  watcher.Send(Share(request));
  return LocksAreHandedOn() && LeasesExpire() &&
         Await("an idle watch is notified in every interval",
               [&] { return !watcher.AwaitsNotifications(); }) &&
         CloseWatches();
}

// The contenders never give up, so each must be woken when its turn comes.
bool CalmChecks::LocksAreHandedOn() {
  const bool campaigns = prng_.Chance(1, 2);
  int running = 0;
  for (size_t i = 1; i < clients_.size(); ++i, ++running) {
    clients_[i].UseLeader();
    std::make_shared<LockClient>(context_, clients_[i], Prng(prng_.Next()),
                                 campaigns, TimeLimit() * 2,
                                 [&running] { --running; })
        ->Start();
  }
  if (!Await("every waiter gets the lock", [&] { return running == 0; })) {
    return false;
  }
  if (!campaigns) return true;

  // The observer stays until these checks end.
  EtcdClient& observer = clients_.back();
  observer.UseLeader();
  observer.settings().timeout = TimeLimit() * 8;
  v3electionpb::CampaignRequest campaign;
  campaign.set_name("xlast");
  observer.Stream({LeaderRequestOf(campaign.name())}, [](const Outcome&) {});
  for (const int64_t lease : {901, 902}) {
    campaign.set_lease(lease);
    const auto has_seen = [&] {
      const auto* seen = static_cast<const v3electionpb::LeaderResponse*>(
          observer.last_response().get());
      const auto* owner =
          OwnerOf(campaign.name(), context_.model().keys(), latest().revision);
      return !observer.busy() || owner == nullptr ||
             (seen != nullptr && seen->kv().lease() == lease);
    };
    if (!Do(GrantOf(lease, kTtlLimit)) || !Do(Share(campaign)) ||
        !Await("an observer sees the new leader", has_seen) ||
        !Do(LeaseRequest<pb::LeaseRevokeRequest>(lease))) {
      return false;
    }
  }
  return true;
}

bool CalmChecks::LeasesExpire() {
  constexpr int64_t kLease = 903;
  constexpr int64_t kServerTtl = 60;  // Of a lock without a lease.
  const auto leaders = [this] {
    return world_.checkers().elections().leaders();
  };
  const auto leaders_before = leaders();
  if (!Do(GrantOf(kLease, 2))) return false;
  // A new leader restarts the TTL.
  if (!Await(
          "a lease of 2 s expires",
          [&] {
            return latest().FindLease(kLease) == nullptr ||
                   leaders() != leaders_before || world_.Leader() == kWorld;
          },
          Seconds(3) + world_.options().election_timeout * 2)) {
    return false;
  }
  const State::Leases remaining = *latest().leases;
  for (const auto& [id, lease] : remaining) {
    if (lease.ttl == kServerTtl &&
        !Do(LeaseRequest<pb::LeaseRevokeRequest>(id))) {
      return false;
    }
  }
  return Await("all leases that are not renewed expire", [this] {
    return std::ranges::all_of(*latest().leases, [](const auto& lease) {
      return lease.second.ttl >= kServerTtl;
    });
  });
}

bool CalmChecks::MembersAgree() {
  pb::HashKVRequest hash;
  hash.set_revision(latest().revision);
  for (NodeNumber node = 1; node <= world_.servers(); ++node) {
    if (!context_.IsMember(node)) continue;
    for (const MessagePtr& request :
         {Share(RequestFor<pb::RangeRequest>({kLockKeys, NoEnd()})),
          Share(pb::LeaseLeasesRequest()), Share(hash)}) {
      if (!Do(request, node)) return false;
    }
  }
  return true;
}

}  // namespace

bool RunCalmChecks(ClientContext& context, Runner& runner,
                   std::deque<WatchClient>& watchers) {
  CalmChecks checks(context, runner, watchers);
  const bool passed = checks.Run();
  context.Stop();  // Timers refer to the clients of `checks`.
  return passed;
}

}  // namespace jaco::sim::key_api
