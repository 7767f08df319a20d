#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/cluster.h"
#include "jaco/kv/etcd/testing/etcd_world.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;
using testing::EtcdWorld;
using ::testing::IsEmpty;

CallMetadata WithLeader() { return {.has_leader = true}; }

// ---- General behavior of calls.

TEST(CallTest, FailsAtDeadline) {
  EtcdWorld world;
  world.keys().SetSilent(true);
  const auto get = world.Open("KV/Range", {.timeout = Seconds(1)});
  get->Send("key: 'k'");
  EXPECT_THAT(get->Take(), IsEmpty());
  world.Advance(Milliseconds(1'100));
  EXPECT_THAT(get->Take(),
              ElementsAre("error 4 etcdserver: context deadline exceeded"));
}

TEST(CallTest, EndsWithoutAnAnswerAfterSevenSeconds) {
  EtcdWorld world;
  world.keys().SetSilent(true);
  const auto put = world.Open("KV/Put", {.timeout = Seconds(60)});
  put->Send("key: 'k'");
  world.Advance(Milliseconds(6'900));
  EXPECT_THAT(put->Take(), IsEmpty());
  world.Advance(Milliseconds(200));
  EXPECT_THAT(put->Take(),
              ElementsAre("error 14 etcdserver: request timed out"));
}

TEST(CallTest, LongRangesMayTakeLonger) {
  EtcdWorld world;
  world.keys().SetSilent(true);
  const auto get = world.Open("KV/Range");
  get->Send("key: 'a' range_end: 'z' limit: 1");
  world.Advance(Seconds(60));
  EXPECT_THAT(get->Take(), IsEmpty());
}

TEST(CallTest, NoResponseAfterCancellation) {
  EtcdWorld world;
  const auto put = world.Open("KV/Put");
  put->Send("key: 'k'");
  put->Cancel();
  EXPECT_THAT(put->Take(), IsEmpty());
  EXPECT_EQ(world.Do("KV/Range", "key: 'k' count_only: true"),
            "header { revision: 2 } count: 1");
}

TEST(CallTest, NeedsALeaderIfItSaysSo) {
  EtcdWorld world;
  world.cluster().SetLeader(0);
  const auto first = world.Open("KV/Range", WithLeader());
  first->Send("key: 'k'");
  world.Advance(Milliseconds(900));
  EXPECT_THAT(first->Take(), IsEmpty());
  world.Advance(Milliseconds(300));
  EXPECT_THAT(first->Take(), ElementsAre("error 14 etcdserver: no leader"));
  EXPECT_EQ(world.Do("KV/Range", "key: 'k'", WithLeader()),
            "error 14 etcdserver: no leader");
  EXPECT_EQ(world.Do("KV/Range", "key: 'k' serializable: true"),
            "header { revision: 1 }");
}

TEST(CallTest, EndsStreamsThatLoseTheirLeaderForLong) {
  EtcdWorld world;
  const auto led = world.Open("Watch/Watch", WithLeader());
  const auto other = world.Open("Watch/Watch");
  for (const auto& watch : {led.get(), other.get()}) {
    watch->Send("create_request { key: 'k' }");
    watch->Take();
  }
  world.cluster().SetLeader(0);
  world.Advance(Milliseconds(2'900));
  EXPECT_THAT(led->Take(), IsEmpty());
  world.Advance(Milliseconds(1'200));
  EXPECT_THAT(led->Take(), ElementsAre("error 14 etcdserver: no leader"));
  EXPECT_THAT(other->Take(), IsEmpty());
  EXPECT_EQ(world.keys().watch_streams(), 1);
}

TEST(CallTest, AWriteThatLosesItsLeaderHasAnUnknownOutcome) {
  EtcdWorld world;
  world.keys().SetSilent(true);
  const auto put = world.Open("KV/Put", WithLeader());
  put->Send("key: 'k'");
  world.cluster().SetLeader(0);
  world.Advance(Milliseconds(4'100));
  EXPECT_EQ(world.keys().writes(), 1);
  EXPECT_EQ(put->status(), etcd::MakeError(etcd::Error::kTimeoutLeaderFailure));
}

TEST(CallTest, RetriesOnlyWhileTheClientWaits) {
  EtcdWorld world;
  world.cluster().SetLeader(0);
  world.keys().FailWith(etcd::MakeError(etcd::Error::kNoLeader));
  const auto waiting = world.Open("KV/Put");
  const auto expired = world.Open("KV/Put", {.timeout = Seconds(1)});
  const auto cancelled = world.Open("KV/Put");
  for (auto* put : {waiting.get(), expired.get(), cancelled.get()}) {
    put->Send("key: 'k'");
  }
  world.Advance(Seconds(2));
  cancelled->Cancel();
  world.cluster().SetLeader(1);
  world.keys().FailWith(absl::OkStatus());
  world.keys().FailNextWith(etcd::MakeError(etcd::Error::kTooManyRequests));
  world.Advance(Milliseconds(30));
  EXPECT_THAT(waiting->Take(), ElementsAre("header { revision: 2 }", "end"));
  EXPECT_EQ(world.keys().header().revision(), 2);
}

TEST(CallTest, DoesNotRetryAnUnknownOutcome) {
  EtcdWorld world;
  world.keys().FailNextWith(etcd::MakeError(etcd::Error::kTimeout));
  EXPECT_EQ(world.Do("KV/Put", "key: 'k'"),
            "error 14 etcdserver: request timed out");
}

TEST(CallTest, AStartingServerLetsTheClientReopenItsWatch) {
  EtcdWorld world;
  world.cluster().SetStarting(true);
  world.cluster().SetLeader(0);
  const auto watch = world.Open("Watch/Watch", WithLeader());
  world.Advance(Seconds(8));
  EXPECT_EQ(watch->status(), etcd::MakeError(etcd::Error::kTimeout));
}

TEST(CallTest, WaitsWhileItsServerStarts) {
  EtcdWorld world;
  world.cluster().SetStarting(true);
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' }");
  const auto early = world.Open("KV/Put");
  early->Send("key: 'k' value: 'early'");
  world.Advance(Seconds(60));
  EXPECT_THAT(early->Take(), ElementsAre("error 14 etcdserver: no leader"));
  EXPECT_THAT(watch->Take(), IsEmpty());
  const auto status = world.Open("Maintenance/Status");
  status->Send("");
  EXPECT_EQ(status->Take().back(), "end");
  const auto put = world.Open("KV/Put");
  put->Send("key: 'other' value: 'v'");
  world.cluster().SetStarting(false);
  world.Advance(Milliseconds(200));
  EXPECT_THAT(put->Take(), ElementsAre("header { revision: 2 }", "end"));
  EXPECT_EQ(watch->Take().size(), 1);
}

TEST(CallTest, MessagesThatWaitHaveALimitTogether) {
  EtcdWorld world;
  world.cluster().SetStarting(true);
  for (int round = 0; round < 2; ++round) {
    const auto watch = world.Open("Watch/Watch");
    size_t sent = 0;
    for (; sent < 100 && !watch->status().has_value(); ++sent) {
      etcdserverpb::WatchRequest request;
      request.mutable_create_request()->set_key(std::string(1 << 20, 'k'));
      watch->Send(std::move(request));
    }
    EXPECT_EQ(sent << 20, Call::kHeldBytesMax);
  }
}

TEST(CallTest, EndsStreamsOfAServerThatLeaves) {
  EtcdWorld world;
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' }");
  world.Advance(Seconds(60));
  EXPECT_FALSE(watch->status().has_value());
  world.cluster().Leave();
  world.Advance(Seconds(1));
  ASSERT_TRUE(watch->status().has_value());
  EXPECT_EQ(etcd::ErrorOf(*watch->status()), etcd::Error::kStopped);
}

TEST(CallTest, AServerThatRemovesItselfReportsSuccess) {
  EtcdWorld world;
  EtcdCluster::Done removed;
  world.cluster().HoldRemovals(&removed);
  const auto removal = world.Open("Cluster/MemberRemove");
  removal->Send("ID: 1");
  world.cluster().Leave();
  world.Advance(Seconds(1));
  ASSERT_NE(removed, nullptr);
  removed(absl::OkStatus());
  world.Advance(Milliseconds(1));
  EXPECT_EQ(removal->status(), absl::OkStatus());
}

TEST(CallTest, EndsStreamsOfAServerThatIsAMemberAgain) {
  EtcdWorld world;
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' }");
  world.cluster().Rejoin();
  world.Advance(Seconds(1));
  ASSERT_TRUE(watch->status().has_value());
  EXPECT_EQ(etcd::ErrorOf(*watch->status()), etcd::Error::kStopped);
  const auto next = world.Open("Watch/Watch");
  next->Send("create_request { key: 'k' }");
  world.Advance(Seconds(1));
  EXPECT_FALSE(next->status().has_value());
}

TEST(CallTest, RejectsUnimplementedMethods) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Health/Check", ""), "status: SERVING");
  EXPECT_EQ(world.Do("Health/Check", "service: 'x'"),
            "error 5 unknown service");
}

TEST(CallTest, ReadsMetadataFromHeaders) {
  const CallMetadata metadata = MetadataFromHeaders(
      {{"hasleader", "true"}, {"authorization", "a.1"}, {"token", "b.2"}});
  EXPECT_TRUE(metadata.has_leader);
  EXPECT_EQ(metadata.token, "b.2");
}

// ---- Watches and leases.

TEST(WatchTest, WaitsForItsReader) {
  EtcdWorld world;
  const auto watch = world.Open("Watch/Watch");
  watch->Send("create_request { key: 'k' }");
  watch->Take();
  watch->SetWritable(false);
  world.Do("KV/Put", "key: 'k'");
  world.Do("KV/Put", "key: 'k'");
  EXPECT_THAT(watch->Take(), IsEmpty());
  watch->SetWritable(true);
  EXPECT_THAT(watch->Take(),
              ElementsAre("header { revision: 3 } events { kv { key: 'k' "
                          "create_revision: 2 mod_revision: 2 version: 1 } } "
                          "events { kv { key: 'k' create_revision: 2 "
                          "mod_revision: 3 version: 2 } }"));
}

TEST(LeaseTest, ChoosesAnIdAndEndsTheLease) {
  EtcdWorld world;
  const std::string granted = world.Do("Lease/LeaseGrant", "TTL: 5");
  EXPECT_THAT(granted, ::testing::MatchesRegex(
                           "header . revision: 1 . ID: [0-9]+ TTL: 5"));
  EXPECT_THAT(
      world.Do("Lease/LeaseLeases", ""),
      ::testing::MatchesRegex("header . revision: 1 . leases . ID: [0-9]+ ."));
  world.Advance(Seconds(6));
  EXPECT_EQ(world.Do("Lease/LeaseLeases", ""), "header { revision: 1 }");
}

TEST(LeaseTest, KeepAliveAnswersInOrderAndEnds) {
  EtcdWorld world;
  world.Do("Lease/LeaseGrant", "ID: 7 TTL: 5");
  const auto keep = world.Open("Lease/LeaseKeepAlive");
  keep->Send("ID: 7");
  keep->Send("ID: 8");
  keep->HalfClose();
  EXPECT_THAT(keep->Take(), ElementsAre("header { revision: 1 } ID: 7 TTL: 5",
                                        "header { revision: 1 } ID: 8", "end"));
}

// ---- Alarms and quota.

TEST(AlarmTest, AFullStoreTakesNothingNewUntilItIsDisarmed) {
  EtcdWorld world;
  world.Do("KV/Put", "key: 'k'");
  world.storage().SetQuota(10'100);
  const std::string full = "error 8 etcdserver: mvcc: database space exceeded";
  EXPECT_EQ(world.Do("KV/Put", "key: 'k'"), full);
  world.storage().SetQuota(1'000'000);
  EXPECT_EQ(world.Do("KV/Put", "key: 'k'"), full);
  EXPECT_EQ(world.Do("KV/Txn", "success { request_put { key: 'k' } }"), full);
  EXPECT_EQ(world.Do("Lease/LeaseGrant", "TTL: 5"), full);
  EXPECT_EQ(world.Do("KV/DeleteRange", "key: 'k'"),
            "header { revision: 3 } deleted: 1");
  EXPECT_THAT(world.Do("Maintenance/Status", ""),
              ::testing::HasSubstr("errors: 'memberID:1 alarm:NOSPACE '"));
  EXPECT_EQ(world.Do("Maintenance/Alarm", ""),
            "alarms { memberID: 1 alarm: NOSPACE }");
  EXPECT_EQ(world.Do("Maintenance/Alarm",
                     "action: DEACTIVATE memberID: 1 alarm: NOSPACE"),
            "alarms { memberID: 1 alarm: NOSPACE }");
  EXPECT_EQ(world.Do("KV/Put", "key: 'k'"), "header { revision: 4 }");
}

TEST(AlarmTest, AWriteOverTheQuotaIsRefusedOnceTheAlarmIsCommitted) {
  EtcdWorld world;
  EtcdCluster::Done commit;
  world.cluster().HoldAlarms(&commit);
  world.storage().SetQuota(1);
  const auto call = world.Open("KV/Put");
  call->Send("key: 'k'");
  EXPECT_FALSE(call->status().has_value());
  commit(absl::OkStatus());
  EXPECT_EQ(call->status(), etcd::MakeError(etcd::Error::kNoSpace));
}

TEST(AlarmTest, ACorruptStoreIsReadOnly) {
  EtcdWorld world;
  world.Do("Maintenance/Alarm", "action: ACTIVATE memberID: 2 alarm: CORRUPT");
  EXPECT_EQ(world.Do("KV/DeleteRange", "key: 'k'"),
            "error 15 etcdserver: corrupt cluster");
  EXPECT_EQ(world.Do("KV/Range", "key: 'k'"), "header { revision: 1 }");
}

// ---- Members and maintenance.

TEST(ClusterTest, ListsMembersWithoutARevision) {
  EtcdWorld world;
  EXPECT_THAT(world.Do("Cluster/MemberList", ""),
              ::testing::StartsWith(
                  "header { } members { ID: 1 name: 'node-1' peerURLs: "
                  "'http://10.0.0.1:7001' clientURLs: 'http://10.0.0.1:2379' "
                  "} members { ID: 2"));
  world.cluster().SetLeader(0);
  EXPECT_EQ(world.Do("Cluster/MemberList", "linearizable: true"),
            "error 14 etcdserver: request timed out");
}

TEST(ClusterTest, ChangesMembers) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Cluster/MemberAdd", "peerURLs: 'nonsense'"),
            "error 3 etcdserver: given member URLs are invalid");
  EXPECT_THAT(world.Do("Cluster/MemberAdd",
                       "peerURLs: 'http://10.0.0.4:7001' isLearner: true"),
              ::testing::StartsWith("header { } member { ID: 4 peerURLs: "
                                    "'http://10.0.0.4:7001' isLearner: true"));
  EXPECT_EQ(world.Do("Cluster/MemberPromote", "ID: 4"),
            "error 9 etcdserver: can only promote a learner member which is in "
            "sync with leader");
  EXPECT_EQ(world.Do("Cluster/MemberPromote", "ID: 3"),
            "error 9 etcdserver: can only promote a learner member");
  EXPECT_EQ(world.Do("Cluster/MemberRemove", "ID: 9"),
            "error 5 etcdserver: member not found");
}

TEST(MaintenanceTest, ReportsStatus) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Maintenance/Status", ""),
            "header { revision: 1 } version: '3.6.11' dbSize: 20000 leader: 1 "
            "raftIndex: 9 raftTerm: 2 raftAppliedIndex: 8 dbSizeInUse: 10000 "
            "storageVersion: '3.6.0' dbSizeQuota: 100000000 downgradeInfo { }");
  world.cluster().SetLeader(0);
  EXPECT_THAT(world.Do("Maintenance/Status", ""),
              ::testing::HasSubstr("errors: 'etcdserver: no leader'"));
}

TEST(MaintenanceTest, MovesTheLeader) {
  EtcdWorld world;
  world.cluster().SetLearner(2);
  EXPECT_EQ(world.Do("Maintenance/MoveLeader", "targetID: 3"),
            "error 9 etcdserver: bad leader transferee");
  EXPECT_EQ(world.Do("Maintenance/MoveLeader", "targetID: 1"), "");
  EXPECT_EQ(world.Do("Maintenance/MoveLeader", "targetID: 2"), "");
  EXPECT_EQ(world.Do("Maintenance/MoveLeader", "targetID: 2"),
            "error 9 etcdserver: not leader");
}

TEST(MaintenanceTest, RefusesDowngrades) {
  EtcdWorld world;
  EXPECT_EQ(world.Do("Maintenance/Downgrade", "version: 'x'"),
            "error 3 etcdserver: wrong downgrade target version format");
  EXPECT_EQ(world.Do("Maintenance/Downgrade", "action: ENABLE version: '3.5'"),
            "error 3 etcdserver: invalid downgrade target version");
  EXPECT_EQ(world.Do("Maintenance/Downgrade", "action: CANCEL"),
            "error 9 etcdserver: no inflight downgrade job");
  EXPECT_EQ(world.Do("Maintenance/Defragment", ""), "");
}

TEST(MaintenanceTest, HashesTheKeys) {
  EtcdWorld one;
  EtcdWorld other;
  one.Do("KV/Put", "key: 'k'");
  other.Do("KV/Put", "key: 'k'");
  const std::string hash = one.Do("Maintenance/HashKV", "");
  EXPECT_EQ(hash, other.Do("Maintenance/HashKV", ""));
  one.Do("KV/Put", "key: 'k'");
  EXPECT_NE(hash, one.Do("Maintenance/HashKV", ""));
}

TEST(SnapshotTest, SendsWholeBlocksAndTheirDigest) {
  EtcdWorld world;
  world.storage().SetContent(std::string(70'000, 'x'));
  const auto call = world.Open("Maintenance/Snapshot");
  call->Send("");
  const auto parts = call->TakeMessages<etcdserverpb::SnapshotResponse>();
  ASSERT_EQ(parts.size(), 4);
  EXPECT_EQ(parts[0].remaining_bytes(), 70'144 - 32'768);
  EXPECT_EQ(parts[2].remaining_bytes(), 0);
  EXPECT_EQ(parts[2].blob().size(), 70'144 - 2 * 32'768);
  EXPECT_EQ(parts[3].blob().size(), 32);
  EXPECT_TRUE(call->status()->ok());
}

TEST(SnapshotTest, WaitsForItsReader) {
  EtcdWorld world;
  world.storage().SetContent("x");
  const auto call = world.Open("Maintenance/Snapshot");
  call->SetWritable(false);
  call->Send("");
  EXPECT_THAT(call->Take(), IsEmpty());
  call->SetWritable(true);
  EXPECT_EQ(call->Take().size(), 3);
}

TEST(LockRetryTest, EndsIfTheLeaderKeepsRefusing) {
  EtcdWorld world;
  world.keys().FailWith(etcd::MakeError(etcd::Error::kNoLeader));
  const auto lock = world.Open("Lock/Lock");
  lock->Send("name: 'l'");
  world.Advance(Seconds(1));
  EXPECT_FALSE(lock->status().has_value());
  world.Advance(Seconds(10));
  EXPECT_TRUE(lock->status().has_value());
}

TEST(LockRetryTest, CancellingBetweenAttemptsDeletesTheKey) {
  EtcdWorld world;
  world.Do("Lease/LeaseGrant", "ID: 7 TTL: 60");
  const auto lock = world.Open("Lock/Lock");
  lock->Send("name: 'l' lease: 7");
  world.keys().FailWith(etcd::MakeError(etcd::Error::kNoLeader));
  world.Advance(Milliseconds(55));
  world.keys().FailWith(absl::OkStatus());
  lock->Cancel();
  EXPECT_EQ(world.Do("KV/Range", "key: 'l/7'"), "header { revision: 3 }");
}

}  // namespace
}  // namespace jaco::server
