// Tests disk corruption in the key-value store. A member fetches a snapshot
// from its peers, and a single server keeps its files.

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"
#include "jaco/sim/cluster/world/disk_damage.h"

namespace jaco::server {
namespace {

class DamagedKeysTest : public DiskKeysTest {
 protected:
  void Rot(NodeNumber node, int times) {
    for (int i = 0; i < times; ++i) {
      EXPECT_NE(sim::RotKeys(*files_[node], "/data", Prng(prng_.Next())), "");
    }
  }

  static kv::Command DeletionOf(const std::string& begin,
                                const std::string& end) {
    kv::Command command;
    command.mutable_delete_range()->set_key(begin);
    command.mutable_delete_range()->set_range_end(end);
    return command;
  }
  // Returns a command that puts `key` if every key in a range is older than
  // `revision`.
  static kv::Command ComparisonOf(int64_t revision, const std::string& key) {
    kv::Command command;
    etcdserverpb::Compare& compare = *command.mutable_txn()->add_compare();
    compare.set_target(etcdserverpb::Compare::MOD);
    compare.set_result(etcdserverpb::Compare::LESS);
    compare.set_key("k");
    compare.set_range_end("l");
    compare.set_mod_revision(revision);
    auto& put = *command.mutable_txn()->add_success()->mutable_request_put();
    put.set_key(key);
    put.set_value("v");
    return command;
  }
  kv::Command DrawWrite() {
    const std::string key = absl::StrCat("k", 100 + prng_.Below(200));
    const uint64_t kind = prng_.Below(10);
    if (kind == 0) return DeletionOf(key, absl::StrCat(key.substr(0, 3), "9"));
    const auto recent = static_cast<int64_t>(prng_.Below(600));
    if (kind == 1) return ComparisonOf(recent, absl::StrCat(key, "/compared"));
    return PutOf(key, std::string(300, static_cast<char>('a' + kind)));
  }
  void WriteSome(int count) {
    for (int i = 0; i < count; ++i) {
      const auto node = static_cast<NodeNumber>(1 + prng_.Below(3));
      At(node).keys().Write(DrawWrite(), [](const auto&) {});
      Run(Milliseconds(30));
    }
  }

  void ExpectAllSound() {
    ExpectSameEverywhere();
    for (const auto& [node, process] : processes_) {
      EXPECT_FALSE(process->failed.has_value()) << *process->failed;
      EXPECT_EQ(All(node, /*serializable=*/true), All(1)) << int{node};
    }
  }
};

TEST_F(DamagedKeysTest, RecoversFromSnapshot) {
  int was_reset = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    prng_ = Prng(seed);
    NewDisks(seed);
    FoundWithKeys(3);
    WriteSome(200);
    const auto victim = static_cast<NodeNumber>(1 + seed % 3);
    for (int round = 0; round < 4; ++round) {
      Rot(victim, 3);
      WriteSome(50);
      was_reset += static_cast<int>(processes_[victim]->logger.errors.size());
      if (round % 2 == 0) continue;
      PowerLoss(victim);
      Start(victim);
    }
    Run(Seconds(10));
    ExpectAllSound();
    if (HasFailure()) return;
  }
  EXPECT_GT(was_reset, 5);
}

// The corrupt rows are read only to make a snapshot for the lagging member.
TEST_F(DamagedKeysTest, LeaderDetectsCorruptionWhileSendingSnapshot) {
  FoundWithKeys(3);
  WriteSome(200);
  const NodeNumber leader = Leader();
  const auto behind = static_cast<NodeNumber>(1 + leader % 3);
  PowerLoss(behind);
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(Write(leader, PutOf(absl::StrCat("k", i), "v")).ok());
  }
  Run(Seconds(2));
  Rot(leader, 30);
  Start(behind);
  Run(Seconds(20));
  EXPECT_NE(Leader(), leader);
  ExpectAllSound();
}

// No other server can take over as leader, but the non-voters have the lost
// data.
TEST_F(DamagedKeysTest, SoleVoterRecoversFromNonvoters) {
  FoundWithKeys(3);
  WriteSome(200);
  Run(Seconds(20));  // Let the log be compacted.
  const NodeNumber leader = Leader();
  raft::Configuration alone = At(leader).raft()->configuration();
  std::erase(alone.voters, raft::NodeId(leader));
  alone.learners = std::exchange(alone.voters, {raft::NodeId(leader)});
  At(leader).ChangeConfiguration(alone, [](const absl::Status&) {});
  Run(Seconds(2));
  ASSERT_EQ(At(leader).raft()->configuration().voters.size(), 1u);
  PowerLoss(leader);
  Rot(leader, 60);
  Start(leader);
  Run(Seconds(10));
  ExpectAllSound();
}

// No server is available to send the keys, so they may never arrive.
TEST_F(DamagedKeysTest, RequestsForLostKeysGetAResponse) {
  FoundWithKeys(3);
  WriteSome(200);
  Run(Seconds(20));  // Let the log be compacted.
  const auto victim = static_cast<NodeNumber>(1 + Leader() % 3);
  for (NodeNumber node = 1; node <= 3; ++node) PowerLoss(node);
  Rot(victim, 60);
  Start(victim);
  Run(Seconds(1));
  absl::Status answer;
  auto& keys = static_cast<ReplicatedKv&>(At(victim).keys());
  keys.Archive("head", [&answer](const auto& all) { answer = all.status(); });
  Run(ReplicatedKv::kSnapshotWaitTimeout - Seconds(2));
  EXPECT_TRUE(answer.ok());
  Run(Seconds(4));
  EXPECT_TRUE(absl::IsUnavailable(answer)) << answer;
}

// The server's files are the only remaining copy of the keys.
TEST_F(DamagedKeysTest, SingleServerStopsAndKeepsCorruptStore) {
  FoundWithKeys(1);
  for (int i = 0; i < 100; ++i) {
    Put(1, absl::StrCat("k", i), std::string(300, 'v'));
  }
  Run(Seconds(2));
  PowerLoss(1);
  Rot(1, 60);
  const auto files = *files_[1]->List("/data/keys");
  for (int start = 0; start < 2; ++start) {
    Start(1);
    At(1).keys().Write(DeletionOf("k", "l"), [](const auto&) {});
    Run(Seconds(3));
    ASSERT_TRUE(processes_[1]->failed.has_value());
    EXPECT_TRUE(absl::IsDataLoss(*processes_[1]->failed));
    PowerLoss(1);
    EXPECT_FALSE(*files_[1]->Exists("/data/keys.damaged"));
    for (const std::string& file : files) {
      if (!absl::EndsWith(file, ".sst")) continue;
      EXPECT_TRUE(*files_[1]->Exists(absl::StrCat("/data/keys/", file)));
    }
  }
}

}  // namespace
}  // namespace jaco::server
