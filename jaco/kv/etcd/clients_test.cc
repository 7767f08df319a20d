// Tests the sequences of calls that well-known etcd clients rely on.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;
using testing::EtcdWorld;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using testing::TestCall;

// ---- The mutex of Go's clientv3, which uses only KV and Watch.

class GoMutex {
 public:
  GoMutex(EtcdWorld* world, int lease)
      : world_(world), key_(absl::StrCat("m/", lease)), lease_(lease) {
    world->Do("Lease/LeaseGrant", absl::StrCat("ID: ", lease, " TTL: 60"));
  }

  // Returns true if the lock was acquired. Otherwise watches the preceding
  // contender.
  bool TryLock() {
    const std::string oldest =
        "request_range { key: 'm/' range_end: 'm0' sort_order: ASCEND "
        "sort_target: CREATE limit: 1 }";
    const std::string txn = absl::StrCat(
        "compare { key: '", key_, "' target: CREATE create_revision: 0 } ",
        "success { request_put { key: '", key_, "' lease: ", lease_, " } } ",
        "success { ", oldest, " } failure { request_range { key: '", key_,
        "' } } failure { ", oldest, " }");
    const auto call = world_->Open("KV/Txn");
    call->Send(txn);
    const auto response = call->TakeMessages<etcdserverpb::TxnResponse>().at(0);
    revision_ =
        response.succeeded()
            ? response.header().revision()
            : response.responses(0).response_range().kvs(0).create_revision();
    const auto& owner = response.responses(1).response_range().kvs(0);
    return owner.create_revision() == revision_ || !WaitsForTurn();
  }

  // Finds the newest key that is older than this contender's and watches it.
  bool WaitsForTurn() {
    const auto call = world_->Open("KV/Range");
    call->Send(absl::StrCat(
        "key: 'm/' range_end: 'm0' sort_order: DESCEND sort_target: CREATE "
        "limit: 1 max_create_revision: ",
        revision_ - 1));
    const auto range = call->TakeMessages<etcdserverpb::RangeResponse>().at(0);
    if (range.kvs().empty()) return false;
    watch_ = world_->Open("Watch/Watch");
    watch_->Send(absl::StrCat("create_request { key: '", range.kvs(0).key(),
                              "' start_revision: ", range.header().revision(),
                              " }"));
    watch_->Take();
    return true;
  }

  // Returns true if the watched key has been deleted.
  bool IsAwake() {
    for (const auto& line : watch_->Take()) {
      if (line.find("DELETE") != std::string::npos) return true;
    }
    return false;
  }

  void Unlock() {
    world_->Do("KV/DeleteRange", absl::StrCat("key: '", key_, "'"));
  }

 private:
  EtcdWorld* const world_;
  const std::string key_;
  const int lease_;
  int64_t revision_ = 0;
  std::unique_ptr<TestCall> watch_;
};

TEST(GoClientTest, MutexGoesFromOneToTheNext) {
  EtcdWorld world;
  GoMutex first(&world, 1);
  GoMutex second(&world, 2);
  GoMutex third(&world, 3);
  EXPECT_TRUE(first.TryLock());
  EXPECT_FALSE(second.TryLock());
  EXPECT_FALSE(third.TryLock());
  first.Unlock();
  EXPECT_TRUE(second.IsAwake());
  EXPECT_FALSE(second.WaitsForTurn());
  EXPECT_FALSE(third.IsAwake());
  // Revoke the owner's lease instead of calling Unlock.
  world.Do("Lease/LeaseRevoke", "ID: 2");
  EXPECT_TRUE(third.IsAwake());
  EXPECT_FALSE(third.WaitsForTurn());
}

// ---- The same protocol through the Lock service.

TEST(LockTest, TakesTurnsAlsoWithClientsThatLockByThemselves) {
  EtcdWorld world;
  GoMutex first(&world, 1);
  EXPECT_TRUE(first.TryLock());
  const auto lock = world.Open("Lock/Lock");
  lock->Send("name: 'm'");
  EXPECT_THAT(lock->Take(), IsEmpty());
  // Wait much longer than the TTL of the lease that the server granted.
  for (int i = 0; i < 10; ++i) {
    world.Advance(Seconds(30));
    world.Do("Lease/LeaseKeepAlive", "ID: 1");
  }
  EXPECT_THAT(lock->Take(), IsEmpty());
  first.Unlock();
  const std::vector<std::string> answer = lock->Take();
  ASSERT_EQ(answer.size(), 2);
  EXPECT_THAT(answer[0], StartsWith("header { revision: 4 } key: 'm/"));
  const std::string key = answer[0].substr(answer[0].find("key:"));
  EXPECT_FALSE(first.TryLock());
  EXPECT_EQ(world.Do("Lock/Unlock", key), "header { revision: 6 }");
  EXPECT_TRUE(first.IsAwake());
}

TEST(LockTest, LeavesNoKeyWhenItIsCancelled) {
  EtcdWorld world;
  GoMutex first(&world, 1);
  EXPECT_TRUE(first.TryLock());
  const auto waiting = world.Open("Lock/Lock");
  waiting->Send("name: 'm'");
  waiting->Take();
  const auto early = world.Open("Lock/Lock");
  early->Send("name: 'm'");
  early->Cancel();
  waiting->Cancel();
  world.loop().Run();
  EXPECT_THAT(
      world.Do("KV/Range", "key: 'm/' range_end: 'm0' count_only: true"),
      HasSubstr("count: 1"));
  EXPECT_EQ(world.keys().watch_streams(), 0);
}

TEST(LockTest, WrapsErrors) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Lock/Lock", "name: 'm' lease: 9"),
            "error 2 etcdserver: requested lease not found");
}

// ---- Elections.

std::string LeaderOf(const std::string& campaign) {
  return campaign.substr(campaign.find("leader {"));
}

TEST(ElectionTest, HasOneLeaderAfterTheOther) {
  EtcdWorld world;
  world.Do("Lease/LeaseGrant", "ID: 1 TTL: 60");
  world.Do("Lease/LeaseGrant", "ID: 2 TTL: 60");
  EXPECT_EQ(world.Do("Election/Leader", "name: 'e'"),
            "error 2 election: no leader");
  const auto observer = world.Open("Election/Observe");
  observer->Send("name: 'e'");
  EXPECT_THAT(observer->Take(), IsEmpty());

  const std::string first =
      world.Do("Election/Campaign", "name: 'e' lease: 1 value: 'a'");
  EXPECT_EQ(first,
            "header { revision: 2 } leader { name: 'e' key: 'e/1' rev: 2 "
            "lease: 1 }");
  const auto second = world.Open("Election/Campaign");
  second->Send("name: 'e' lease: 2 value: 'b'");
  EXPECT_THAT(second->Take(), IsEmpty());
  EXPECT_THAT(observer->Take(),
              ElementsAre("header { revision: 2 } kv { key: 'e/1' "
                          "create_revision: 2 mod_revision: 2 version: 1 "
                          "value: 'a' lease: 1 }"));

  EXPECT_EQ(world.Do("Election/Proclaim",
                     absl::StrCat(LeaderOf(first), " value: 'c'")),
            "header { revision: 4 }");
  EXPECT_THAT(observer->Take(), ElementsAre(HasSubstr("value: 'c'")));
  EXPECT_EQ(world.Do("Election/Resign", LeaderOf(first)),
            "header { revision: 5 }");
  EXPECT_THAT(second->Take(),
              ElementsAre("header { revision: 5 } leader { name: 'e' key: "
                          "'e/2' rev: 3 lease: 2 }",
                          "end"));
  EXPECT_THAT(observer->Take(), ElementsAre(HasSubstr("value: 'b'")));
  // The first candidate is no longer the leader and gets an error.
  EXPECT_EQ(world.Do("Election/Proclaim", LeaderOf(first)),
            "error 2 election: not leader");
  EXPECT_EQ(world.Do("Election/Resign", LeaderOf(first)),
            "header { revision: 5 }");
  EXPECT_EQ(world.Do("Election/Resign", ""),
            "error 2 \"leader\" field must be provided");
}

TEST(ElectionTest, ChangesTheValueOfOneThatRunsAgain) {
  EtcdWorld world;
  world.Do("Lease/LeaseGrant", "ID: 1 TTL: 60");
  world.Do("Election/Campaign", "name: 'e' lease: 1 value: 'a'");
  world.Do("Election/Campaign", "name: 'e' lease: 1 value: 'b'");
  EXPECT_THAT(world.Do("Election/Leader", "name: 'e'"),
              HasSubstr("create_revision: 2 mod_revision: 3 version: 2 value: "
                        "'b'"));
}

// ---- Kubernetes' apiserver.

std::string IfModified(int revision) {
  return absl::StrCat(
      "compare { key: '/r/a' target: MOD mod_revision: ", revision, " } ");
}

constexpr absl::string_view kElseGet =
    " failure { request_range { key: '/r/a' } }";

TEST(KubernetesTest, CreatesUpdatesAndDeletes) {
  EtcdWorld world;
  const std::string create = absl::StrCat(
      IfModified(0), "success { request_put { key: '/r/a' value: '1' } }");
  EXPECT_EQ(world.Do("KV/Txn", create),
            "header { revision: 2 } succeeded: true responses { response_put { "
            "header { revision: 2 } } }");
  EXPECT_EQ(world.Do("KV/Txn", create), "header { revision: 2 }");
  const std::string update = absl::StrCat(
      IfModified(2), "success { request_put { key: '/r/a' value: '2' } }",
      kElseGet);
  EXPECT_THAT(world.Do("KV/Txn", update), HasSubstr("succeeded: true"));
  EXPECT_EQ(world.Do("KV/Txn", update),
            "header { revision: 3 } responses { response_range { header { "
            "revision: 3 } kvs { key: '/r/a' create_revision: 2 mod_revision: "
            "3 version: 2 value: '2' } count: 1 } }");
  const std::string remove = absl::StrCat(
      IfModified(3), "success { request_delete_range { key: '/r/a' } }",
      kElseGet);
  EXPECT_THAT(world.Do("KV/Txn", remove), HasSubstr("deleted: 1"));
  EXPECT_EQ(world.Do("KV/Txn", remove),
            "header { revision: 4 } responses { response_range { header { "
            "revision: 4 } } }");
}

TEST(KubernetesTest, ListsInPagesOfOneRevision) {
  EtcdWorld world;
  for (const char* key : {"/r/a", "/r/b", "/r/c"}) {
    world.Do("KV/Put", absl::StrCat("key: '", key, "'"));
  }
  EXPECT_THAT(
      world.Do("KV/Range", "key: '/r/' range_end: '/r0' limit: 2"),
      ::testing::AllOf(StartsWith("header { revision: 4 } kvs { key: '/r/a'"),
                       ::testing::EndsWith("more: true count: 3")));
  world.Do("KV/DeleteRange", "key: '/r/c'");
  EXPECT_THAT(world.Do("KV/Range",
                       "key: '/r/b\\0' range_end: '/r0' limit: 2 revision: 4"),
              StartsWith("header { revision: 5 } kvs { key: '/r/c'"));
}

TEST(KubernetesTest, OneClientCompactsAndStaleWatchersRestart) {
  EtcdWorld world;
  for (int i = 0; i < 3; ++i) world.Do("KV/Put", "key: '/r/a'");
  const std::string claim =
      "compare { key: 'compact_rev_key' target: VERSION version: 0 } success { "
      "request_put { key: 'compact_rev_key' value: '4' } } failure { "
      "request_range { key: 'compact_rev_key' } }";
  EXPECT_THAT(world.Do("KV/Txn", claim), HasSubstr("succeeded: true"));
  EXPECT_THAT(world.Do("KV/Txn", claim), HasSubstr("value: '4'"));
  EXPECT_EQ(world.Do("KV/Compact", "revision: 4"), "header { revision: 5 }");

  const auto old = world.Open("Watch/Watch", {.has_leader = true});
  old->Send(
      "create_request { key: '/r/' range_end: '/r0' start_revision: 2 prev_kv: "
      "true progress_notify: true }");
  EXPECT_THAT(old->Take(), ElementsAre(HasSubstr("created: true"),
                                       HasSubstr("compact_revision: 4")));
  const auto present = world.Open("Watch/Watch", {.has_leader = true});
  present->Send(
      "create_request { key: '/r/' range_end: '/r0' start_revision: 6 prev_kv: "
      "true progress_notify: true }");
  present->Take();
  world.keys().NotifyProgress();
  EXPECT_THAT(present->Take(), ElementsAre("header { revision: 5 }"));
  world.Do("KV/Put", "key: '/r/a' value: 'x'");
  EXPECT_THAT(present->Take(),
              ElementsAre(HasSubstr("prev_kv { key: '/r/a' create_revision: 2 "
                                    "mod_revision: 4 version: 3 }")));
}

// ---- Patroni, which uses only JSON over HTTP.

TEST(PatroniTest, TakesTheLeadAndLosesIt) {
  EtcdWorld world;
  EXPECT_THAT(world.Post("/cluster/member/list", "{}"),
              HasSubstr(R"("clientURLs":["http://10.0.0.1:2379"])"));
  EXPECT_THAT(world.Post("/lease/grant", R"({"TTL":30,"ID":"7"})"),
              HasSubstr(R"("ID":"7","TTL":"30")"));
  // Put "/s/l" with the lease if the key does not exist.
  const std::string take_lead =
      R"({"compare":[{"key":"L3MvbA==","target":"CREATE","create_revision":)"
      R"("0"}],"success":[{"request_put":{"key":"L3MvbA==","value":"YQ==",)"
      R"("lease":"7"}}],"failure":[]})";
  EXPECT_THAT(world.Post("/kv/txn", take_lead),
              HasSubstr(R"("succeeded":true)"));
  EXPECT_THAT(world.Post("/kv/txn", take_lead),
              ::testing::Not(HasSubstr("succeeded")));
  EXPECT_THAT(
      world.Post("/kv/range",
                 R"({"key":"L3Mv","range_end":"L3Mw","serializable":true})"),
      HasSubstr(R"("lease":"7"}],"count":"1")"));

  const auto watch = world.Open("Watch/Watch");
  watch->Send(
      "create_request { key: '/s/' range_end: '/s0' start_revision: 2 }");
  EXPECT_EQ(watch->Take().size(), 2);
  world.Advance(Seconds(31));
  EXPECT_THAT(watch->Take(), ElementsAre(HasSubstr("DELETE")));
  EXPECT_THAT(
      world.Post("/kv/put", R"({"key":"L3MvbA==","value":"","lease":"7"})"),
      HasSubstr(R"("error":"etcdserver: requested lease not found")"));
}

}  // namespace
}  // namespace jaco::server
