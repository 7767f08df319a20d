// The part of CalmChecks for leases, locks and elections.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/clients/calm_checks.h"
#include "jaco/sim/cluster/kv/clients/etcd_client.h"
#include "jaco/sim/cluster/kv/clients/lock_client.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/clients/watch_client.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/reads.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim::key_api {
namespace {

MessagePtr ContendFor(const std::string& name, int64_t lease, bool campaigns) {
  const auto fill = [&](auto request) {
    request.set_name(name);
    request.set_lease(lease);
    return Share(std::move(request));
  };
  return campaigns ? fill(v3electionpb::CampaignRequest())
                   : fill(v3lockpb::LockRequest());
}

}  // namespace

// An idle watch stays open while the checks of locks and leases take their
// time.
bool CalmChecks::TimersWork() {
  WatchClient& watcher = OpenWatcher();
  auto request = RequestFor<pb::WatchCreateRequest>({kLockKeys, kBulkKeys});
  request.set_progress_notify(true);
  request.add_filters(pb::WatchCreateRequest::NOPUT);
  request.add_filters(pb::WatchCreateRequest::NODELETE);
  watcher.Send(Share(request));
  return (prng_.Chance(1, 2) || NamesAreIndependent()) &&
         (prng_.Chance(5, 6) || WaitersStayOrLeave()) && LocksAreHandedOn() &&
         LeasesExpire() &&
         Await("an idle watch is notified in every interval",
               [&] { return !watcher.AwaitsNotifications(); }) &&
         CloseWatches();
}

// No lock is released, so a contender that waits for a similar name hangs.
bool CalmChecks::NamesAreIndependent() {
  constexpr int64_t kLease = 904;
  constexpr const char* kNames[] = {"xn", "xn", "xn0", "xn.", "xn2", "xN", "x"};
  if (!Do(GrantOf(kLease, kTtlLimit))) return false;
  for (int i = 0; i < 4; ++i) {
    const std::string name = kNames[prng_.Below(std::size(kNames))];
    if (!Do(LeaderRequestOf(name)) ||
        !Do(ContendFor(name, kLease, prng_.Chance(1, 2)))) {
      return false;
    }
  }
  return Do(LeaseRequest<pb::LeaseRevokeRequest>(kLease));
}

// The server renews the lease of a waiter, and deletes the key of one that
// gives up.
bool CalmChecks::WaitersStayOrLeave() {
  const bool campaigns = prng_.Chance(1, 2);
  int64_t next_lease = 300;
  return Eventually([&]() -> std::string {
    const std::string name = absl::StrCat("xwait", next_lease);
    const int64_t holder = next_lease++;
    const int64_t leaver = next_lease++;
    const int64_t waiter = next_lease++;
    const auto wait = [&](EtcdClient& client, int64_t lease, int64_t ttl,
                          Duration timeout) {
      if (client.busy() || !Do(GrantOf(lease, ttl))) return false;
      client.UseLeader();
      client.settings().timeout = timeout;
      client.Call(ContendFor(name, lease, campaigns), [](const Outcome&) {});
      return true;
    };
    // The first waiter may give up before its key is written.
    const bool got_lock =
        Do(GrantOf(holder, kTtlLimit)) &&
        Do(ContendFor(name, holder, campaigns)) &&
        wait(clients_[1], leaver, kTtlLimit,
             prng_.Chance(1, 2) ? prng_.Tail(Milliseconds(1)) : Seconds(1)) &&
        wait(clients_[2], waiter, 2, Seconds(8)) && Sleep(Milliseconds(2500)) &&
        Do(LeaseRequest<pb::LeaseRevokeRequest>(holder)) &&
        Await("waiters return",
              [&] { return !clients_[1].busy() && !clients_[2].busy(); }) &&
        clients_[2].last_response() != nullptr;
    return got_lock
               ? ""
               : "a waiter keeps its lease, and passes one that has given up";
  });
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
             (seen != nullptr &&
              seen->kv().mod_revision() == owner->mod_revision());
    };
    const auto proclaim = [&] {
      if (!last_.ok()) return true;
      v3electionpb::ProclaimRequest request;
      *request.mutable_leader() =
          last_.Get<v3electionpb::CampaignResponse>().leader();
      return Do(Share(request)) &&
             Await("an observer sees the new value", has_seen);
    };
    if (!Do(GrantOf(lease, kTtlLimit)) || !Do(Share(campaign)) ||
        !Await("an observer sees the new leader", has_seen) || !proclaim() ||
        !Do(LeaseRequest<pb::LeaseRevokeRequest>(lease))) {
      return false;
    }
  }
  context_.After(Duration(), [&observer] { observer.Cancel(); });
  return true;
}

bool CalmChecks::LeasesExpire() {
  constexpr int64_t kLease = 903;
  constexpr int64_t kLongLease = 905;
  constexpr int64_t kLongTtl = 100'000;
  if (!Do(GrantOf(kLongLease, kLongTtl))) return false;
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
  const bool counts_down = Eventually([&]() -> std::string {
    const bool has_aged =
        Do(GrantOf(kLongLease, kLongTtl)) &&
        Do(Share(PutOf("za", "leased", kLongLease))) &&
        Do(LeaseRequest<pb::LeaseTimeToLiveRequest>(kLongLease)) &&
        last_.Get<pb::LeaseTimeToLiveResponse>().ttl() < kLongTtl - 1;
    return has_aged ? "" : "a TTL counts down although its lease is used";
  });
  if (!counts_down) return false;
  const State::Leases remaining = *latest().leases;
  for (const auto& [id, lease] : remaining) {
    if (lease.ttl == kServerLeaseTtl &&
        !Do(LeaseRequest<pb::LeaseRevokeRequest>(id))) {
      return false;
    }
  }
  return Await("all leases that are not renewed expire", [this] {
    return std::ranges::all_of(*latest().leases, [](const auto& lease) {
      return lease.second.ttl >= kServerLeaseTtl;
    });
  });
}

}  // namespace jaco::sim::key_api
