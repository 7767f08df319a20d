#include "jaco/sim/cluster/members/growth.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/members/workload.h"
#include "jaco/sim/cluster/run/workload_list.h"
#include "jaco/sim/cluster/world/sim_node.h"
#include "jaco/sim/cluster/world/small_tables.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Many writes, small snapshots and short segments.
class GrowthTest : public ::testing::Test {
 protected:
  GrowthTest() {
    options_.snapshot_entries = 20;
    options_.snapshot_trailing = 0;
    options_.segment_bytes = 1024;
    options_.clients = 5;
    options_.client_pause = Milliseconds(5);
  }

  std::string OvergrownWith(const SwarmOptions& options) const {
    Trace trace(nullptr);
    World world(/*seed=*/1, options, trace);
    Workload workload(world, DrawClusterOperations(/*seed=*/1, options));
    const Instant end = world.now() + Seconds(10);
    while (world.now() < end && world.Step()) {
    }
    return Overgrown(world, limits_);
  }

  SwarmOptions options_;
  GrowthLimits limits_;
};

TEST_F(GrowthTest, ALogThatIsCompactedIsFine) {
  limits_ = GrowthLimitsOf(options_);
  EXPECT_THAT(OvergrownWith(options_), IsEmpty());
}

TEST_F(GrowthTest, ALogThatIsNotCompactedIsFound) {
  limits_ = GrowthLimitsOf(options_);
  options_.snapshot_entries = 100'000;
  EXPECT_THAT(OvergrownWith(options_), HasSubstr("entries"));
}

TEST_F(GrowthTest, FilesThatStayAreFound) {
  limits_ = GrowthLimitsOf(options_);
  limits_.files = 0;
  limits_.entries = 100'000;
  options_.segment_bytes = 64;
  EXPECT_THAT(OvergrownWith(options_), HasSubstr("files for"));
}

TEST_F(GrowthTest, AStoreThatIsGoneIsFound) {
  options_.rocksdb = true;
  options_.store_flush_entries = 32;
  Trace trace(nullptr);
  World world(/*seed=*/1, options_, trace);
  Workload workload(world, DrawClusterOperations(/*seed=*/1, options_));
  const auto run = [&world](Duration time) {
    const Instant end = world.now() + time;
    while (world.now() < end && world.Step()) {
    }
  };
  run(Seconds(3));
  EXPECT_THAT(WithoutStore(world), IsEmpty());
  for (NodeNumber i = 1; i <= 3; ++i) world.node(i).FillDisk();
  run(Seconds(3));
  EXPECT_THAT(WithoutStore(world), HasSubstr("has no state store"));
  for (NodeNumber i = 1; i <= 3; ++i) world.node(i).MakeRoom();
  run(Seconds(10));
  EXPECT_THAT(WithoutStore(world), IsEmpty());
}

// One server, whose keys fill more table files than the fixed limit allows.
class SmallTablesGrowthTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kValues = 200;

  static SwarmOptions WorldOptions() {
    SwarmOptions options;
    options.servers = 1;
    options.keys = options.rocksdb = options.small_tables = true;
    options.snapshot_entries = 20;
    options.snapshot_trailing = 0;
    return options;
  }

  void SetUp() override {
    Settle();
    PutHalf("a");
    PutHalf("b");
    Settle();
    Defragment();
  }

  // Uses one transaction, because each log entry raises the file limit.
  void PutHalf(const std::string& prefix) {
    kv::Command command;
    for (uint64_t i = 0; i < kValues / 2; ++i) {
      auto& put = *command.mutable_txn()->add_success()->mutable_request_put();
      put.set_key(absl::StrCat(prefix, i));
      put.set_value(std::string(2 * kSmallTableBytes, 'v'));
    }
    node_.server()->keys().Write(std::move(command), [](const auto& response) {
      EXPECT_EQ(response.status(), absl::OkStatus());
    });
  }

  void Settle() {
    const Instant end = world_.now() + Seconds(3);
    while (world_.now() < end && world_.Step()) {
    }
  }

  // Rewrites the table files, which also makes the store measure its size.
  void Defragment() {
    node_.server()->keys().Defragment([](const absl::Status& status) {
      EXPECT_EQ(status, absl::OkStatus());
    });
    Settle();
  }

  Trace trace_{nullptr};
  World world_{/*seed=*/1, WorldOptions(), trace_};
  SimNode& node_ = world_.node(1);
  const GrowthLimits limits_ = GrowthLimitsOf(world_.options());
};

TEST_F(SmallTablesGrowthTest, TablesWithLiveDataAreFine) {
  ASSERT_EQ(world_.Leader(), node_.number());
  ASSERT_GT(node_.files(), limits_.files + limits_.entries);
  EXPECT_THAT(Overgrown(world_, limits_), IsEmpty());
}

// The leaked files are full, so they would pass if they counted as live data.
TEST_F(SmallTablesGrowthTest, LeakedTablesAreFound) {
  const std::string directory = absl::StrCat(SimNode::kDataDirectory, "/keys");
  const std::string table(kSmallTableBytes, 't');
  for (uint64_t i = 0; i < 3 * kValues; ++i) {
    ASSERT_EQ(storage::ReplaceFile(node_.disk(), directory,
                                   absl::StrCat("leaked", i, ".sst"), table),
              absl::OkStatus());
  }
  Defragment();
  EXPECT_THAT(Overgrown(world_, limits_), HasSubstr("files for"));
}

}  // namespace
}  // namespace jaco::sim
