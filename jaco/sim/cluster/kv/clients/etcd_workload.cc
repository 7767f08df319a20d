#include "jaco/sim/cluster/kv/clients/etcd_workload.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/kv/clients/account_requests.h"
#include "jaco/sim/cluster/kv/clients/calm_checks.h"
#include "jaco/sim/cluster/kv/clients/etcd_client.h"
#include "jaco/sim/cluster/kv/clients/lock_client.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/clients/watch_client.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/profile.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim::key_api {

EtcdWorkload::EtcdWorkload(World& world,
                           const std::vector<Operation>& operations)
    : context_(world),
      cleaner_(context_, "cleaner"),
      racer_(context_, "racing client") {
  constexpr int kBurstClients = 6;
  for (int i = 0; i < kBurstClients; ++i) {
    burst_.emplace_back(context_, absl::StrCat("burst client ", i));
  }
  const ClientKinds kinds(world.options());
  const auto add = [&](const ClientKind& kind, absl::string_view name) {
    OperationQueue& queue = queues_.emplace_back(operations, kind);
    for (uint32_t i = 0; i < queue.clients(); ++i) {
      EtcdClient& client =
          clients_.emplace_back(context_, absl::StrCat(name, " ", i));
      RunNext(queue, i,
              [this, &client](const Operation& operation, const Task& done) {
                Perform(client, operation, done);
              });
    }
  };
  add(kinds.keys, "key client");
  add(kinds.leases, "lease client");
  add(kinds.locks, "lock client");
  add(kinds.operators, "etcd operator");
  if (world.options().key_auth) add(kinds.accounts, "auth client");
  OperationQueue& queue = queues_.emplace_back(operations, kinds.watches);
  for (uint32_t i = 0; i < queue.clients(); ++i) {
    WatchClient& watcher =
        watchers_.emplace_back(context_, absl::StrCat("watcher ", i));
    RunNext(queue, i, [&watcher](const Operation& operation, const Task& done) {
      watcher.Run(operation.what, Prng(operation.draw));
      done();
    });
  }
}

void EtcdWorkload::RunNext(OperationQueue& queue, uint32_t client,
                           Performer perform) {
  const Instant now = context_.world().now();
  const Operation* next = queue.Next(client, now);
  while (next != nullptr && !context_.profile().Includes(*next)) {
    next = queue.Next(client, now);
  }
  if (next == nullptr) return;
  context_.After(next->at - now,
                 [this, &queue, client, next, perform = std::move(perform)] {
                   if (is_finishing_) return;
                   ++running_;
                   perform(*next, [this, &queue, client, perform] {
                     --running_;
                     RunNext(queue, client, perform);
                   });
                 });
}

void EtcdWorkload::Perform(EtcdClient& client, const Operation& operation,
                           const Task& done) {
  Prng prng(operation.draw);
  client.Vary(prng);
  RandomRequests random(context_.model(), context_.profile(), prng);
  const auto finish = [done](const Outcome&) { done(); };
  const std::string& what = operation.what;
  if (what == "etcd-range-stream") {
    client.Stream({Share(random.DrawRange())}, finish);
  } else if (what == "etcd-renew") {
    std::vector<MessagePtr> requests(prng.Between(1, 3));
    for (MessagePtr& request : requests) {
      request = LeaseRequest<pb::LeaseKeepAliveRequest>(random.DrawLease());
    }
    client.Stream(std::move(requests), finish);
  } else if (what == "etcd-lock" || what == "etcd-campaign") {
    const Duration wait =
        prng.Chance(1, 4) ? client.settings().timeout / 4 : Seconds(5);
    std::make_shared<LockClient>(context_, client, prng,
                                 what == "etcd-campaign", wait, done)
        ->Start();
  } else if (what == "etcd-leader") {
    client.Call(LeaderRequestOf(kElectionName), finish);
  } else if (what == "etcd-observe") {
    client.settings().timeout = Seconds(3);
    client.Stream({LeaderRequestOf(kElectionName)}, finish);
  } else if (what == "etcd-alarm") {
    client.Call(
        AlarmOf(pb::AlarmRequest::ACTIVATE,
                prng.Chance(2, 3) ? pb::NOSPACE : pb::CORRUPT, kAlarmMember),
        finish);
  } else if (what == "etcd-transfer") {
    TransferUnderLoad(prng);
    done();
  } else if (what == "etcd-quota") {
    ExceedQuota(client, done);
  } else if (what == "etcd-login" || absl::StartsWith(what, "etcd-auth-")) {
    Administer(client, what, prng, done);
  } else if (const MessagePtr disarm = NextDisarm();
             disarm != nullptr && prng.Chance(1, 16)) {
    client.Call(disarm, finish);
  } else if (const std::string& user = client.settings().user;
             context_.model().latest().accounts->enabled && !user.empty() &&
             user != kRoot && prng.Chance(1, 2)) {
    client.Call(
        DrawAlmostPermitted(context_.model(), context_.profile(), user, prng),
        finish);
  } else {
    client.Call(random.For(what), finish);
    if (context_.world().options().write_bursts && what == "etcd-put") {
      WriteTogether(client.settings().server, prng);
    }
    if ((what == "etcd-defragment" && prng.Chance(1, 8)) ||
        (what == "etcd-compact" && prng.Chance(1, 48))) {
      CrashSoon(client.settings().server, prng);
    }
  }
}

void EtcdWorkload::Administer(EtcdClient& client, absl::string_view what,
                              Prng prng, const Task& done) {
  const auto finish = [done](const Outcome&) { done(); };
  if (what == "etcd-auth-read") {
    return client.Call(
        DrawAccountRead(!context_.world().options().http_api, prng), finish);
  }
  if (prng.Chance(2, 3)) client.settings().user = kRoot;
  if (!context_.model().latest().accounts->enabled && prng.Chance(2, 3)) {
    SetUpAccounts(client, prng, done);
  } else if (what == "etcd-login") {
    client.Call(DrawAccountLogin(context_.profile(), prng), finish);
  } else if (what == "etcd-auth-disable") {
    ChangeAccounts(client, Share(pb::AuthDisableRequest()), prng, finish);
  } else {
    const MessagePtr change =
        DrawAccountChange(context_.model(), context_.profile(), prng);
    ChangeAccounts(client, change, prng, finish);
  }
}

void EtcdWorkload::ChangeAccounts(EtcdClient& client, const MessagePtr& change,
                                  Prng prng, const EtcdClient::Done& done) {
  const auto draw = [&] {
    return DrawAffectedRequest(context_.model(), context_.profile(), change,
                               prng);
  };
  const UserRequest during = draw();
  if (during.request == nullptr || racer_.busy())
    return client.Call(change, done);
  racer_.Vary(prng);
  racer_.settings().user = during.user;
  racer_.settings().token = nullptr;
  EtcdClient::Settings settings = racer_.settings();
  SimNode& member = context_.world().node(settings.server);
  if (member.up() && settings.server != context_.world().Leader() &&
      settings.server != client.settings().server && prng.Chance(1, 2)) {
    member.StallLane(env::Lane::kLog, Milliseconds(100));
  }
  const UserRequest after = draw();
  settings.user = after.user;
  client.Call(change, [&client, settings, request = after.request,
                       done](const Outcome& outcome) {
    if (!outcome.ok() || request == nullptr) return done(outcome);
    const auto own = std::exchange(client.settings(), settings);
    client.Call(request, [&client, own, outcome, done](const Outcome&) {
      client.settings() = own;
      done(outcome);
    });
  });
  Race(during.request, AccountChangeOf(*during.request).has_value() ? 1 : 3);
}

void EtcdWorkload::Race(const MessagePtr& request, int times) {
  ++running_;
  racer_.Call(request, [this, request, times](const Outcome& outcome) {
    --running_;
    if (outcome.ok() && times > 1) Race(request, times - 1);
  });
}

void EtcdWorkload::SetUpAccounts(EtcdClient& client, Prng prng,
                                 const Task& done) {
  const MessagePtr step =
      DrawAccountSetup(context_.model(), context_.profile(), prng);
  if (step == nullptr || is_finishing_) return done();
  const Prng race(prng.Next());
  ChangeAccounts(client, step, race,
                 [this, &client, prng, done](const Outcome& outcome) {
                   outcome.ok() ? SetUpAccounts(client, prng, done) : done();
                 });
}

void EtcdWorkload::WriteTogether(NodeNumber server, Prng& prng) {
  constexpr absl::string_view kWrites[] = {"etcd-put", "etcd-put", "etcd-txn",
                                           "etcd-delete"};
  RandomRequests random(context_.model(), context_.profile(), prng);
  for (EtcdClient& client : burst_) {
    if (client.busy() || prng.Chance(1, 2)) continue;
    client.Vary(prng);
    client.settings().server = server;
    ++running_;
    client.Call(random.For(kWrites[prng.Below(std::size(kWrites))]),
                [this](const Outcome&) { --running_; });
  }
}

// The key store of the old or the new leader stalls, so that the calls are
// admitted under one leader and finish under the other.
void EtcdWorkload::TransferUnderLoad(Prng& prng) {
  constexpr absl::string_view kOperations[] = {
      "etcd-ttl", "etcd-ttl",   "etcd-grant", "etcd-revoke",  "etcd-leases",
      "etcd-put", "etcd-range", "etcd-txn",   "etcd-read-txn"};
  World& world = context_.world();
  const NodeNumber leader = world.Leader();
  const NodeNumber target = context_.DrawServer(prng);
  if (leader == kWorld || !world.node(target).up()) return;
  const Duration stall = prng.Between(Milliseconds(20), Milliseconds(400));
  world.node(prng.Chance(1, 2) ? leader : target)
      .StallLane(env::Lane::kKeys, stall);
  context_.After(
      stall / 4,
      [this, &world, leader, target] {
        server::Server* server = world.node(leader).server();
        if (is_finishing_ || world.Leader() != leader || target == leader)
          return;
        server->TransferLeadership(world.IdOf(target)).IgnoreError();
      },
      leader);
  RandomRequests random(context_.model(), context_.profile(), prng);
  for (EtcdClient& client : burst_) {
    const MessagePtr request =
        prng.Chance(1, 4)
            ? LeaseRequest<pb::LeaseKeepAliveRequest>(random.DrawLease())
            : random.For(kOperations[prng.Below(std::size(kOperations))]);
    const Duration delay = prng.Between(Duration(), stall / 2);
    context_.After(delay, [this, &client, request, seed = prng.Next()] {
      if (is_finishing_ || client.busy()) return;
      Prng own(seed);
      client.Vary(own);
      ++running_;
      client.Call(request, [this](const Outcome&) { --running_; });
    });
  }
}

void EtcdWorkload::CrashSoon(NodeNumber node, Prng& prng) {
  World& world = context_.world();
  const auto& crashes =
      world.options().faults[static_cast<size_t>(FaultKind::kCrash)];
  if (crashes.interval == Duration()) return;
  const StopKind kind =
      prng.Chance(1, 2) ? StopKind::kPowerLoss : StopKind::kKill;
  context_.After(prng.Tail(Milliseconds(5)), [this, &world, node, kind] {
    if (!is_finishing_) world.Crash(node, kind, Milliseconds(20));
  });
}

// The leader gets a quota of one byte for the time of one put. A realistic
// quota would make the run depend on the size of RocksDB's files.
void EtcdWorkload::ExceedQuota(EtcdClient& client, const Task& done) {
  World& world = context_.world();
  if (world.Leader() == kWorld) return done();
  SimNode& leader = world.node(world.Leader());
  const uint64_t quota = leader.server()->keys().space().quota_bytes();
  const raft::Term term = leader.server()->raft()->term();
  leader.server()->keys().SetQuota(1);
  context_.checker().ExpectAlarm(pb::NOSPACE);
  const MessagePtr put = Share(PutOf(
      kPlainKeys, absl::StrCat("over quota ", world.now().nanoseconds())));
  client.Call(
      put, [this, &world, &leader, quota, term, done](const Outcome& outcome) {
        if (leader.up()) leader.server()->keys().SetQuota(quota);
        if (outcome.ok() && !world.findings().first().has_value()) {
          const int64_t revision = HeaderOf(*outcome.response).revision();
          const raft::LogIndex index(
              context_.model().FromRevision(revision).front().index);
          if (world.checkers().committed().At(index).entry->id.term == term) {
            world.findings().Report("key_alarm",
                                    "a put exceeded the leader's quota",
                                    context_.checker().WriteOf(revision));
          }
        }
        done();
      });
}

MessagePtr EtcdWorkload::NextDisarm() const {
  if (!context_.profile().alarms || context_.keeps_alarms()) return nullptr;
  for (const auto& [alarm, automatic] : *context_.model().latest().alarms) {
    if (!automatic &&
        (alarm.first == pb::NOSPACE || alarm.second == kAlarmMember)) {
      return AlarmOf(pb::AlarmRequest::DEACTIVATE, alarm.first, alarm.second);
    }
  }
  return nullptr;
}

MessagePtr EtcdWorkload::NextCleanup() const {
  if (context_.model().latest().accounts->enabled) {
    return Share(pb::AuthDisableRequest());
  }
  if (MessagePtr disarm = NextDisarm()) return disarm;
  return must_read_ ? Share(RequestFor<pb::RangeRequest>({kLockKeys, NoEnd()}))
                    : nullptr;
}

// This follows the model, because a delayed request can undo an earlier
// cleanup.
void EtcdWorkload::CleanUp() {
  const MessagePtr request = NextCleanup();
  if (request == nullptr || context_.world().Leader() == kWorld) return;
  is_cleaning_ = true;
  cleaner_.UseLeader();
  cleaner_.Call(request, [this](const Outcome& outcome) {
    if (outcome.ok() && Is<pb::RangeResponse>(*outcome.response)) {
      must_read_ = false;
    }
    context_.After(Milliseconds(40), [this] { is_cleaning_ = false; });
  });
}

void EtcdWorkload::AfterEvent() {
  if (is_over_) return;
  context_.AfterEvent();
  for (WatchClient& watcher : watchers_) watcher.AfterEvent();
  if (is_finishing_ && !is_cleaning_) CleanUp();
}

void EtcdWorkload::Finish() {
  is_finishing_ = true;
  for (WatchClient& watcher : watchers_) watcher.Finish();
}

void EtcdWorkload::ReadAll() {
  if (is_over_) return;
  must_read_ = true;
  if (!is_cleaning_) CleanUp();
}

bool EtcdWorkload::Recover(Runner& runner) {
  World& world = context_.world();
  const Instant quiet = std::max(world.now(), world.fabric().LastArrival());
  context_.After(quiet - world.now(), [] {});
  const bool passed =
      runner.RunUntil(quiet + world.options().liveness_time * 3,
                      "etcd calls end, auth is disabled and alarms are cleared",
                      [&] {
                        return world.now() >= quiet && running_ == 0 &&
                               !is_cleaning_ && NextCleanup() == nullptr;
                      }) &&
      CalmChecks(context_, runner, watchers_).Run();
  is_over_ = true;
  return passed;
}

uint64_t EtcdWorkload::responses() const {
  uint64_t sum = 0;
  for (const EtcdClient& client : clients_) sum += client.responses();
  return sum;
}

}  // namespace jaco::sim::key_api
