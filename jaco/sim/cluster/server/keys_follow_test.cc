// Tests both sides of a live migration.

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/migration/etcd_users.h"
#include "jaco/kv/migration/follower.h"
#include "jaco/kv/migration/testing/busy_source.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/ops/backup/import_service.h"
#include "jaco/ops/overview/overview.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

// The simulated cluster is the target. Servers lose power during its calls.
class KeysFollowTest : public DiskKeysTest, public kv::FollowTarget {
 protected:
  using Txn = etcdserverpb::TxnResponse;

  NodeNumber AnyNode() { return static_cast<NodeNumber>(prng_.Between(1, 3)); }

  template <typename Response, typename Call>
  absl::StatusOr<Response> Ask(Call call) {
    if (has_faults_ && prng_.Between(0, 15) == 0) {
      call(At(AnyNode()), [](const auto&) {});
      Run(prng_.Tail(Milliseconds(3)));
      const NodeNumber victim = AnyNode();
      PowerLoss(victim);
      Start(victim);
      Run(prng_.Tail(Seconds(1)));
      return absl::UnavailableError("power loss");
    }
    auto response = Await<Response>(
        [&](auto done) { call(At(AnyNode()), std::move(done)); });
    if (response.ok()) return response;
    return absl::UnavailableError(response.status().message());
  }

  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) override {
    return Ask<etcdserverpb::RangeResponse>([&](Server& server, auto done) {
      server.keys().Range(request, std::move(done));
    });
  }
  absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() override {
    return Ask<etcdserverpb::LeaseLeasesResponse>(
        [](Server& server, auto done) {
          server.keys().Leases(std::move(done));
        });
  }
  absl::StatusOr<kv::ImportStatus> ReadStatus() override {
    return Ask<kv::ImportStatus>([](Server& server, auto done) {
      server.Get<ImportService>().ReadStatus(std::move(done));
    });
  }
  absl::StatusOr<Txn> Apply(const kv::ImportStep& step) override {
    return Ask<Txn>([&](Server& server, auto done) {
      server.Get<ImportService>().Apply(step, std::move(done));
    });
  }
  absl::Status ReplaceUsers(const kv::EtcdAuth& auth) override {
    return Ask<Txn>([&](Server& server, auto done) {
             server.Get<ImportService>().ReplaceUsers(
                 {.identity = "test"}, kv::KeyAccessOf(auth), std::move(done));
           })
        .status();
  }

  void Follow(kv::FollowSource& source, kv::Follower::Phase goal) {
    kv::Follower follower(
        &source, this,
        {.id = ++commands_ << 32,
         .switch_over = goal == kv::Follower::Phase::kSwitched},
        [](const std::string&) {});
    has_faults_ = true;
    for (int i = 0;
         i < 500 && !follower.done() && (i < 8 || follower.phase() != goal);
         ++i) {
      const absl::Status status = follower.Step(/*poll=*/i % 3 == 0);
      ASSERT_TRUE(status.ok() || absl::IsUnavailable(status)) << status;
    }
    has_faults_ = false;
    ASSERT_EQ(follower.phase(), goal);
    Run(Seconds(3));
  }

  // Expects that every revision of the source reads the same here.
  void ExpectHistoryOf(kv::testing::TestKvStore& source) {
    etcdserverpb::RangeRequest request;
    request.set_key("a");
    request.set_range_end("~");
    for (int64_t at = std::max<int64_t>(source.rows().compacted(), 1);
         at <= source.rows().revision(); ++at) {
      request.set_revision(at);
      const auto expected = source.Range(request).value();
      auto range = Range(request).value();
      *range.mutable_header() = expected.header();
      ASSERT_EQ(range.DebugString(), expected.DebugString());
    }
  }

  bool has_faults_ = false;
  uint64_t commands_ = 0;
};

TEST_F(KeysFollowTest, MakesAnExactCopyUnderPowerLosses) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    NewDisks(seed);
    prng_ = Prng(seed);
    FoundWithKeys(3);
    kv::testing::BusySource source(seed);
    source.AddUser("ann");
    source.store().Do("lease_grant { ID: 77 TTL: 15 }");
    source.store().Do("put { key: 'a' lease: 77 }");
    source.Work(40);
    Follow(source, kv::Follower::Phase::kVerified);
    EXPECT_EQ(etcd::ErrorOf(Write(2, PutOf("stray", "")).status()),
              etcd::Error::kFollowing);
    Run(Seconds(20));
    source.Work(seed * 20);
    Follow(source, kv::Follower::Phase::kSwitched);
    EXPECT_TRUE(All(1).contains("a"));
    EXPECT_EQ(At(3).state().Get<fsm::RoleState>().users().size(), 1u);
    ExpectHistoryOf(source.store());
    Run(Seconds(20));
    EXPECT_FALSE(All(1).contains("a"));
    // The range index must also load correctly from the imported rows.
    RunPastFlush();
    for (const NodeNumber node : {1, 2, 3}) {
      PowerLoss(node);
      Start(node);
    }
    Run(Seconds(3));
    ExpectHistoryOf(source.store());
    ExpectSameEverywhere();
  }
}

TEST_F(KeysFollowTest, EveryServerReportsAnImportThatHasStopped) {
  FoundWithKeys(3);
  const auto reports = [this] {
    int count = 0;
    for (const NodeNumber node : {1, 2, 3}) {
      const auto view = Await<ClusterView>(
          [&](auto done) { At(node).Get<Overview>().Look(std::move(done)); });
      for (const Problem& problem : ProblemsOf(*view)) {
        count += problem.code == "keys_import_stalled";
      }
    }
    return count;
  };
  Run(Seconds(40));
  EXPECT_EQ(reports(), 0);
  kv::testing::BusySource source(1);
  for (int round = 0; round < 2; ++round) {
    source.Work(10);
    Follow(source, kv::Follower::Phase::kVerified);
    EXPECT_EQ(reports(), 0);
    Run(Seconds(20));
    EXPECT_FALSE(Write(2, PutOf("stray", "")).ok());
    Run(Seconds(20));
    EXPECT_EQ(reports(), 3);
  }
  Follow(source, kv::Follower::Phase::kSwitched);
  Run(Seconds(40));
  EXPECT_EQ(reports(), 0);
}

TEST_F(KeysFollowTest, NoWriteOrExpiryFollowsTheCorruptAlarm) {
  FoundWithKeys(3);
  Grant(1, 5, 5);
  ASSERT_TRUE(Write(1, PutOf("leased", "", 5)).ok());
  fsm::KeyAlarm alarm;
  alarm.set_node_id(99);
  alarm.set_type(etcdserverpb::CORRUPT);
  const NodeNumber leader = Leader();
  At(leader).Get<AlarmService>().Set(alarm, true, [](const auto&) {});
  EXPECT_EQ(etcd::ErrorOf(Write(leader, PutOf("late", "")).status()),
            etcd::Error::kCorrupt);
  Run(Seconds(10));
  PowerLoss(leader);
  Start(leader);
  Run(Seconds(10));
  EXPECT_EQ(ReadStatus().value().header().revision(), 2);
  At(1).Get<AlarmService>().Set(alarm, false, [](const auto&) {});
  Run(Seconds(3));
  EXPECT_TRUE(All(1).empty());
}

}  // namespace

}  // namespace jaco::server
