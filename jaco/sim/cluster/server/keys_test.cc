// Tests the replicated key-value store. Every acknowledged write must reach
// every member, including those that crashed, lagged or joined later.

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/watch/testing.h"
#include "jaco/server/api.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::server {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST_F(KeysTest, EveryMemberTakesWritesAndReads) {
  FoundWithKeys(3);
  for (const NodeNumber node : {1, 2, 3}) {
    Put(node, absl::StrCat("k", int{node}), "v");
    EXPECT_EQ(All(node), expected_);
  }
  Run(Seconds(1));
  for (const NodeNumber node : {1, 2, 3}) {
    EXPECT_EQ(All(node, /*serializable=*/true), expected_);
  }
  ExpectSameEverywhere();
  const auto refused = Write(2, PutOf("k", "v", /*lease=*/7));
  EXPECT_EQ(etcd::ErrorOf(refused.status()), etcd::Error::kLeaseNotFound);
}

// Clients expect to read or watch their own writes on the same server.
TEST_F(KeysTest, AServerHasWhatItHasAcknowledged) {
  FoundWithKeys(3);
  for (int i = 0; i < 60; ++i) {
    const auto node = static_cast<NodeNumber>(1 + i % 3);
    Put(node, "k", absl::StrCat(i));
    ASSERT_EQ(All(node, /*serializable=*/true), expected_) << i;
  }
}

TEST_F(KeysTest, ALeaderHandsOverWithManyWritesInProgress) {
  FoundWithKeys(3);
  const NodeNumber leader = Leader();
  for (int i = 0; i < 500; ++i) {
    PutSoon(leader, absl::StrCat("k", i), "v");
    Run(Nanoseconds(1));  // Gives each write a log entry of its own.
  }
  ASSERT_THAT(expected_, IsEmpty());
  EXPECT_TRUE(At(leader).HandOver());
  Run(Seconds(1));
  EXPECT_NE(Leader(), leader);
  EXPECT_EQ(expected_.size(), 500u);
}

TEST_F(KeysTest, ClustersWithoutKeysHaveNothingOfThem) {
  FoundWithKeys(1);
  Issue(20);
  EXPECT_EQ(At(1).state().keys_since().value(), 0u);
  EXPECT_FALSE(*files_[1]->Exists("/data/keys"));
  EXPECT_THAT(All(1), IsEmpty());
  EXPECT_FALSE(*files_[1]->Exists("/data/keys"));
}

TEST_F(KeysTest, ARestartFindsWhatWasAcknowledged) {
  FoundWithKeys(1);
  for (int i = 0; i < 60; ++i) {
    Put(1, absl::StrCat("k", i % 20), absl::StrCat(i));
    if (i % 13 == 0) {
      PowerLoss(1);
      Start(1);
      Run(Seconds(2));
      ASSERT_EQ(All(1), expected_) << i;
    }
  }
  // The log was compacted, so the store must have been flushed first.
  EXPECT_GT(At(1).raft()->log().start().index.value(), 30u);
  EXPECT_GE(At(1).keys().durable(), At(1).raft()->log().start().index);
}

TEST_F(KeysTest, CrashesAndPartitionsLoseNothing) {
  overwritten_ = true;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    prng_ = Prng(seed);
    NewDisks(seed);
    expected_.clear();
    FoundWithKeys(3);
    for (int i = 0; i < 150; ++i) {
      const auto node = static_cast<NodeNumber>(1 + prng_.Below(3));
      PutSoon(node, absl::StrCat("k", prng_.Below(50)), absl::StrCat(i));
      Run(Milliseconds(static_cast<int64_t>(prng_.Below(100))));
      if (prng_.Below(12) == 0) {
        const auto victim = static_cast<NodeNumber>(1 + prng_.Below(3));
        PowerLoss(victim);
        Run(Milliseconds(static_cast<int64_t>(prng_.Below(1000))));
        Start(victim);
      }
      if (prng_.Below(10) == 0) {
        const auto from = static_cast<NodeNumber>(1 + prng_.Below(3));
        fabric_.Cut(from, static_cast<NodeNumber>(1 + from % 3));
      }
      if (prng_.Below(5) == 0) fabric_.HealAll();
    }
    fabric_.HealAll();
    Run(Seconds(12));
    EXPECT_GT(expected_.size(), 20u);
    ExpectSameEverywhere();
  }
}

// By the time the member returns, most writes are compacted out of the log.
TEST_F(KeysTest, LaggingMemberFetchesSnapshot) {
  FoundWithKeys(3);
  Put(1, "first", "v");
  Run(Seconds(1));
  const auto behind = static_cast<NodeNumber>(1 + Leader() % 3);
  PowerLoss(behind);
  for (int i = 0; i < 100; ++i) {
    Put(Leader(), absl::StrCat("k", i), std::string(2000, 'v'));
  }
  RunPastFlush();
  ASSERT_GT(At(Leader()).raft()->log().start().index.value(), 60u);
  Start(behind);
  for (int i = 0; i < 20; ++i) Put(Leader(), absl::StrCat("later", i), "v");
  Run(Seconds(5));
  EXPECT_GT(At(behind).raft()->log().start().index.value(), 60u);
  ExpectSameEverywhere();
  PowerLoss(behind);
  Start(behind);
  Run(Seconds(2));
  ExpectSameEverywhere();
}

TEST_F(KeysTest, ANewMemberFetchesASnapshot) {
  policy_ = true;
  FoundWithKeys(1);
  for (int i = 0; i < 60; ++i) Put(1, absl::StrCat("k", i), "v");
  RunPastFlush();
  ASSERT_GT(At(1).raft()->log().start().index.value(), 30u);
  Start(2);
  At(2).Join(raft::NodeId(2),
             [](const absl::Status& s) { EXPECT_TRUE(s.ok()) << s; });
  Run(Seconds(1));
  At(1).Get<LeaveService>().Add(
      raft::NodeId(2), "n2", AddressOf(2),
      [](const absl::Status& s) { EXPECT_TRUE(s.ok()) << s; });
  Run(Seconds(10));
  ExpectSameEverywhere();
}

// The member's state says that it was removed until it has received both the
// Raft snapshot and the keys.
TEST_F(KeysTest, AMemberThatIsTakenBackFetchesASnapshot) {
  FoundWithKeys(3);
  Put(1, "first", "v");
  Run(Seconds(1));
  const auto out = static_cast<NodeNumber>(1 + Leader() % 3);
  const raft::Configuration all = At(Leader()).raft()->configuration();
  raft::Configuration rest = all;
  std::erase(rest.voters, raft::NodeId(out));
  const auto change = [this](const raft::Configuration& target) {
    At(Leader()).ChangeConfiguration(
        target, [](const absl::Status& s) { EXPECT_TRUE(s.ok()) << s; });
    Run(Seconds(2));
  };
  change(rest);
  ASSERT_EQ(At(out).lifecycle(), Lifecycle::kRemoved);
  for (int i = 0; i < 100; ++i) {
    Put(Leader(), absl::StrCat("k", i), std::string(2000, 'v'));
  }
  Run(Seconds(2));
  ASSERT_GT(At(Leader()).raft()->log().start().index.value(), 60u);
  change(all);
  Run(Seconds(5));
  EXPECT_EQ(At(out).lifecycle(), Lifecycle::kMember);
  ExpectSameEverywhere();
}

TEST_F(KeysTest, AMemberThatWasRemovedMeanwhileHearsOfIt) {
  FoundWithKeys(3);
  Put(1, "first", "v");
  Run(Seconds(1));
  const auto out = static_cast<NodeNumber>(1 + Leader() % 3);
  raft::Configuration rest = At(Leader()).raft()->configuration();
  std::erase(rest.voters, raft::NodeId(out));
  PowerLoss(out);
  At(Leader()).ChangeConfiguration(
      rest, [](const absl::Status& s) { EXPECT_TRUE(s.ok()) << s; });
  Run(Seconds(1));
  for (int i = 0; i < 100; ++i) {
    Put(Leader(), absl::StrCat("k", i), std::string(2000, 'v'));
  }
  Run(Seconds(2));
  ASSERT_GT(At(Leader()).raft()->log().start().index.value(), 60u);
  Start(out);
  Run(Seconds(5));
  EXPECT_FALSE(At(out).raft()->configuration().Contains(raft::NodeId(out)));
  EXPECT_EQ(At(out).lifecycle(), Lifecycle::kRemoved);
}

// The member's Raft log is intact and shows that there were keys.
TEST_F(KeysTest, RowsThatAreLostComeFromOthers) {
  FoundWithKeys(3);
  for (int i = 0; i < 60; ++i) Put(1, absl::StrCat("k", i), "v");
  RunPastFlush();
  for (const NodeNumber node : {Leader(), NodeNumber{1}, NodeNumber{2}}) {
    PowerLoss(node);
    auto file =
        files_[node]->Open("/data/keys/rows", env::OpenMode::kReadWrite);
    ASSERT_TRUE(file.ok()) << file.status();
    ASSERT_TRUE((*file)->WriteAt(5, "damage").ok());
    ASSERT_TRUE((*file)->Sync().ok());
    Start(node);
    Run(Seconds(6));
    ExpectSameEverywhere();
  }
}

TEST_F(KeysTest, LeasesLiveAsLongAsTheyAreRenewed) {
  FoundWithKeys(3);
  EXPECT_EQ(Grant(2, 5, /*ttl=*/4), 4);
  ASSERT_TRUE(Write(1, PutOf("k", "v", 5)).ok());
  for (int i = 0; i < 5; ++i) {
    Run(Seconds(3));
    EXPECT_EQ(KeepAlive(static_cast<NodeNumber>(1 + i % 3), 5), 4);
  }
  Run(Milliseconds(3700));
  EXPECT_EQ(All(1).size(), 1u);
  Run(Seconds(1));
  EXPECT_THAT(All(1), IsEmpty());
  EXPECT_EQ(KeepAlive(3, 5), 0);
  ExpectSameEverywhere();
}

TEST_F(KeysTest, LeasesSurviveTheirLeader) {
  FoundWithKeys(3);
  EXPECT_EQ(Grant(1, 5, /*ttl=*/6), 6);
  const NodeNumber leader = Leader();
  const auto other = static_cast<NodeNumber>(1 + leader % 3);
  ASSERT_TRUE(Write(other, PutOf("k", "v", 5)).ok());
  Run(Seconds(2));
  PowerLoss(leader);
  Run(Seconds(5));
  EXPECT_EQ(All(other).size(), 1u);
  Start(leader);
  Run(Seconds(4));
  EXPECT_THAT(All(other), IsEmpty());
  ExpectSameEverywhere();
}

// Lease expirations that cannot be committed are retried after a delay.
TEST_F(KeysTest, ALeaderThatLostItsQuorumDoesNotSpin) {
  FoundWithKeys(3);
  const NodeNumber leader = Leader();
  Grant(leader, 5, /*ttl=*/2);
  Run(Milliseconds(200));
  Grant(leader, 6, /*ttl=*/3);
  for (const NodeNumber node : {1, 2, 3}) {
    if (node != leader) PowerLoss(node);
  }
  const Instant end = queue_.now() + Seconds(10);
  int events = 0;
  sim::Event event;
  while (queue_.now() < end && events < 100'000 && queue_.Pop(&event)) {
    event.task();
    ++events;
  }
  EXPECT_LT(events, 10'000);
}

TEST_F(KeysTest, TimeToLiveAndLeasesAreKnownEverywhere) {
  FoundWithKeys(3);
  Grant(1, 5, /*ttl=*/100);
  ASSERT_TRUE(Write(1, PutOf("k", "v", 5)).ok());
  Run(Seconds(10));
  for (const NodeNumber node : {1, 2, 3}) {
    const auto leases = Await<etcdserverpb::LeaseLeasesResponse>(
        [&](auto done) { At(node).keys().Leases(std::move(done)); });
    ASSERT_TRUE(leases.ok()) << leases.status();
    EXPECT_EQ(leases->leases_size(), 1);
    const auto ask = [&](int64_t id) {
      etcdserverpb::LeaseTimeToLiveRequest request;
      request.set_id(id);
      request.set_keys(true);
      const auto left =
          Await<etcdserverpb::LeaseTimeToLiveResponse>([&](auto done) {
            At(node).keys().TimeToLive(request, std::move(done));
          });
      EXPECT_TRUE(left.ok()) << left.status();
      return left.value_or(etcdserverpb::LeaseTimeToLiveResponse());
    };
    const auto left = ask(5);
    EXPECT_EQ(left.grantedttl(), 100);
    EXPECT_LT(left.ttl(), 91);
    EXPECT_GT(left.ttl(), 80);
    EXPECT_THAT(left.keys(), ElementsAre("k"));
    EXPECT_EQ(ask(6).ttl(), -1);
  }
}

TEST_F(KeysTest, BothBranchesOfATransactionSayWhetherItMayBeStale) {
  FoundWithKeys(3);
  Put(1, "k", "v");
  PowerLoss(2);
  PowerLoss(3);
  etcdserverpb::TxnRequest request;
  etcdserverpb::RangeRequest& otherwise =
      *request.add_failure()->mutable_request_range();
  otherwise.set_key("k");
  const auto is_answered = [&] {
    return Await<etcdserverpb::TxnResponse>(
               [&](auto done) { At(1).keys().Read(request, std::move(done)); })
        .ok();
  };
  EXPECT_FALSE(is_answered());
  otherwise.set_serializable(true);
  EXPECT_TRUE(is_answered());
}

TEST_F(KeysTest, WatchersHearEveryChangeOnce) {
  FoundWithKeys(3);
  kv::testing::RecordingSink sink;
  sink.SetWritable(2);
  const kv::WatchStreamId stream = At(3).keys().OpenWatches(&sink);
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key("k");
  At(3).keys().AskWatches(stream, request);
  Run(Milliseconds(100));
  std::vector<std::string> values;
  for (int i = 0; i < 30; ++i) {
    Put(1, "k", absl::StrCat(i));
    if (i % 5 != 4) continue;
    for (int round = 0; round < 3; ++round) {
      for (const auto& response : sink.Take()) {
        for (const auto& event : response.events()) {
          values.push_back(event.kv().value());
        }
      }
      At(3).keys().OnWritable(stream);
      Run(Milliseconds(200));
    }
  }
  std::vector<std::string> written;
  written.reserve(30);
  for (int i = 0; i < 30; ++i) written.push_back(absl::StrCat(i));
  EXPECT_EQ(values, written);
  At(3).keys().CloseWatches(stream);
}

TEST_F(KeysTest, AWatchContinuesAfterOneBatchFillsItsStream) {
  FoundWithKeys(1);
  kv::testing::RecordingSink sink;
  const kv::WatchStreamId stream = At(1).keys().OpenWatches(&sink);
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key("k");
  At(1).keys().AskWatches(stream, request);
  Run(Milliseconds(100));
  Put(1, "k", "v");
  processes_.at(1)->disk.StallUntil(env::Lane::kKeys,
                                    queue_.now() + Milliseconds(200));
  for (int i = 0; i < 6; ++i) PutSoon(1, "k", std::string(600'000, 'v'));
  Run(Seconds(2));
  int events = 0;
  for (const auto& response : sink.Take()) events += response.events_size();
  EXPECT_EQ(events, 7);
  At(1).keys().CloseWatches(stream);
}

// Everything in the data directory except the keys was deleted.
TEST_F(KeysTest, KeysOfAClusterThatIsGoneDoNotComeBack) {
  FoundWithKeys(1);
  for (int i = 0; i < 60; ++i) Put(1, absl::StrCat("k", i), "v");
  RunPastFlush();
  ASSERT_GT(At(1).keys().durable().value(), 30u);
  PowerLoss(1);
  const std::string rows = *storage::ReadFile(*files_[1], "/data/keys/rows");
  NewDisks(2);
  ASSERT_TRUE(storage::MakeDirectory(*files_[1], "/data/keys").ok());
  ASSERT_TRUE(
      storage::ReplaceFile(*files_[1], "/data/keys", "rows", rows).ok());
  expected_.clear();
  FoundWithKeys(1);
  Issue(3);
  Put(1, "new", "v");
  EXPECT_EQ(All(1), expected_);
}

TEST_F(DiskKeysTest, CrashesLoseNothing) {
  FoundWithKeys(3);
  for (int i = 0; i < 60; ++i) {
    Put(static_cast<NodeNumber>(1 + i % 3), absl::StrCat("k", i % 20),
        absl::StrCat(i, std::string(300, 'v')));
    if (i % 10 != 9) continue;
    const auto victim = static_cast<NodeNumber>(1 + i / 10 % 3);
    PowerLoss(victim);
    Start(victim);
    Run(Seconds(2));
  }
  ExpectSameEverywhere();
}

TEST_F(DiskKeysTest, LaggingMemberFetchesSnapshot) {
  FoundWithKeys(3);
  const auto behind = static_cast<NodeNumber>(1 + Leader() % 3);
  PowerLoss(behind);
  for (int i = 0; i < 60; ++i) Put(Leader(), absl::StrCat("k", i), "v");
  RunPastFlush();
  Start(behind);
  Run(Seconds(6));
  EXPECT_GT(At(behind).raft()->log().start().index.value(), 30u);
  ExpectSameEverywhere();
  PowerLoss(behind);
  Start(behind);
  Run(Seconds(3));
  ExpectSameEverywhere();
}

TEST_F(DiskKeysTest, NoLogIsKeptForAServerWithoutSpaceForASnapshot) {
  FoundWithKeys(3);
  const NodeNumber leader = Leader();
  const auto small = static_cast<NodeNumber>(1 + leader % 3);
  const auto write = [&](int round) {
    for (int i = 0; i < 60; ++i) {
      Put(leader, absl::StrCat("k", round, "/", i), std::string(10'000, 'v'));
    }
    RunPastFlush();
  };
  PowerLoss(small);
  write(0);
  files_[small]->SetCapacity(files_[small]->used_bytes() + 400'000);
  Start(small);
  Run(Seconds(6));
  const raft::LogIndex last = At(leader).raft()->last().index;
  for (int round = 1; round <= 3; ++round) write(round);
  EXPECT_LT(At(small).raft()->last().index, last);
  EXPECT_GT(At(leader).raft()->log().start().index, last);
  files_[small]->SetCapacity(uint64_t{1} << 40);
  Run(Seconds(30));
  ExpectSameEverywhere();
}

// The log keeps growing while it has space. The store is flushed once space is
// available again.
TEST_F(KeysTest, StoreWaitsForDiskSpace) {
  FoundWithKeys(1);
  for (int i = 0; i < 5; ++i) Put(1, absl::StrCat("k", i), "v");
  files_[1]->SetCapacity(files_[1]->used_bytes());
  for (int i = 0; i < 40; ++i) PutSoon(1, "k", absl::StrCat(i));
  Run(Seconds(20));
  files_[1]->SetCapacity(uint64_t{1} << 40);
  Run(Seconds(20));
  ASSERT_FALSE(processes_[1]->failed.has_value()) << *processes_[1]->failed;
  for (int i = 0; i < 60; ++i) Put(1, absl::StrCat("later", i), "v");
  overwritten_ = true;
  RunPastFlush();
  PowerLoss(1);
  Start(1);
  Run(Seconds(2));
  ExpectSameEverywhere();
  EXPECT_GT(At(1).keys().durable().value(), 60u);
}

// Reopening the store replays the lease grants in the log.
TEST_F(KeysTest, ReopeningStoreRenewsNoLease) {
  FoundWithKeys(1);
  Grant(1, 5, /*ttl=*/1000);
  files_[1]->SetCapacity(files_[1]->used_bytes());
  for (int i = 0; i < 40; ++i) PutSoon(1, "k", absl::StrCat(i));
  Run(Seconds(100));  // A flush fails.
  files_[1]->SetCapacity(uint64_t{1} << 40);
  Run(Seconds(200));
  etcdserverpb::LeaseTimeToLiveRequest request;
  request.set_id(5);
  const auto left = Await<etcdserverpb::LeaseTimeToLiveResponse>(
      [&](auto done) { At(1).keys().TimeToLive(request, std::move(done)); });
  ASSERT_TRUE(left.ok()) << left.status();
  EXPECT_LE(left->ttl(), 700);
  EXPECT_GT(left->ttl(), 690);
}

// RocksDB cannot be reopened while the snapshot still holds it open.
TEST_F(DiskKeysTest, ReopensStoreDuringSnapshotTransfer) {
  FoundWithKeys(1);
  Put(1, "k", "v");
  const auto copy = Await<std::shared_ptr<ByteSource>>(
      [&](auto done) { At(1).keys().Archive("head", std::move(done)); });
  ASSERT_TRUE(copy.ok()) << copy.status();
  const auto next = [&] {
    return Await<std::string>(
        [&](auto done) { (*copy)->Next(std::move(done)); });
  };
  EXPECT_TRUE(next().ok());
  for (int i = 0; i < 40; ++i) Put(1, "k", absl::StrCat(i));
  files_[1]->SetCapacity(files_[1]->used_bytes());
  Run(Seconds(20));
  files_[1]->SetCapacity(uint64_t{1} << 40);
  Run(Seconds(20));
  ASSERT_FALSE(processes_[1]->failed.has_value()) << *processes_[1]->failed;
  EXPECT_EQ(CodeOf(next().status()), ErrorCode::kConflict);
  EXPECT_EQ(All(1).size(), 1u);
}

// The old lease runs out while its revocation and a new grant of the same ID
// are in the log, but not applied yet.
TEST_F(KeysTest, AnExpiryDoesNotHitTheNextLeaseWithTheSameId) {
  FoundWithKeys(1);
  Grant(1, 7, 2);
  Run(Milliseconds(1900));
  processes_.at(1)->disk.StallUntil(queue_.now() + Milliseconds(200));
  kv::Command command;
  command.mutable_lease_revoke()->set_id(7);
  At(1).keys().Write(command, [](const auto&) {});
  ASSERT_EQ(Grant(1, 7, 60), 60);
  Run(Seconds(1));
  EXPECT_EQ(KeepAlive(1, 7), 60);
}

TEST_F(KeysTest, AHashCoversTheHistory) {
  FoundWithKeys(1);
  const auto hash = [this] {
    return Await<etcdserverpb::HashKVResponse>(
               [&](auto done) { At(1).keys().Hash(0, std::move(done)); })
        .value()
        .hash();
  };
  const uint32_t empty = hash();
  Put(1, "k", "a");
  kv::Command deletion;
  deletion.mutable_delete_range()->set_key("k");
  ASSERT_TRUE(Await<kv::Response>([&](auto done) {
                At(1).keys().Write(deletion, std::move(done));
              }).ok());
  EXPECT_NE(hash(), empty);
}

TEST_F(KeysTest, AHashNamesItsRevision) {
  FoundWithKeys(1);
  Put(1, "k", "a");
  Put(1, "k", "b");
  for (const int64_t asked : {0, 2}) {
    const auto hash = Await<etcdserverpb::HashKVResponse>(
        [&](auto done) { At(1).keys().Hash(asked, std::move(done)); });
    EXPECT_EQ(hash.value().hash_revision(), asked == 0 ? 3 : asked);
  }
}

// ---- Permissions.

class CompactedLogKeysTest : public KeysTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    options->snapshots.entries = 4;
    options->snapshots.trailing_entries = 0;
  }
};

TEST_F(CompactedLogKeysTest, RechecksPermissionsThatChangedBeforeTheLogStarts) {
  FoundWithKeys(1);
  kv::Command delayed = PutOf("k", "v");
  delayed.set_authorized_at(At(1).state().applied().value());
  ASSERT_TRUE(Write(1, delayed).ok());
  Issue(1);
  const raft::LogIndex changed = At(1).state().applied();
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 10; ++i) Put(1, "other", "v");
    RunPastFlush();
  }
  ASSERT_GE(At(1).raft()->log().start().index, changed);
  EXPECT_EQ(etcd::ErrorOf(Write(1, delayed).status()),
            etcd::Error::kAuthRevisionOld);
}

// A command records the log index at which its caller was authorized.
TEST_F(KeysTest, RechecksChangedPermissions) {
  FoundWithKeys(3);
  const auto put_authorized_at = [this](raft::LogIndex index) {
    kv::Command command = PutOf("k", "v");
    command.set_authorized_at(index.value());
    return Write(2, std::move(command)).status();
  };
  const raft::LogIndex before = At(2).state().applied();
  EXPECT_TRUE(put_authorized_at(before).ok());
  EXPECT_TRUE(put_authorized_at(before).ok()) << "keys are no rights";
  Issue(3);
  Run(Seconds(1));
  EXPECT_EQ(etcd::ErrorOf(put_authorized_at(before)),
            etcd::Error::kAuthRevisionOld);
  EXPECT_TRUE(put_authorized_at(At(2).state().applied()).ok());
  // A new leader must reach the same decisions from its own log.
  const auto victim = static_cast<NodeNumber>(Leader());
  PowerLoss(victim);
  Run(Seconds(5));
  Start(victim);
  Run(Seconds(3));
  EXPECT_EQ(etcd::ErrorOf(put_authorized_at(before)),
            etcd::Error::kAuthRevisionOld);
  EXPECT_TRUE(put_authorized_at(At(2).state().applied()).ok());
}

}  // namespace
}  // namespace jaco::server
