#include "jaco/sim/cluster/run/service_options.h"

#include "gtest/gtest.h"
#include "jaco/sim/cluster/run/simulation.h"
#include "jaco/sim/option_fields.h"
#include "jaco/sim/shrink/settings.h"

namespace jaco::sim {
namespace {

TEST(ServiceOptionsTest, MostWorldsWithKeysUseRocksDb) {
  int with_keys = 0;
  int on_disk = 0;
  for (uint64_t seed = 1; seed <= 100 * kWorldKinds; ++seed) {
    const SwarmOptions options = DrawServiceOptions(seed);
    EXPECT_TRUE(CheckOptions(options).ok()) << seed;
    with_keys += options.keys ? 1 : 0;
    on_disk += options.keys && options.rocksdb ? 1 : 0;
  }
  EXPECT_GT(2 * on_disk, with_keys);
}

TEST(ServiceOptionsTest, AShortHuntUsesEveryWorkload) {
  for (const char* name :
       {"peer_streams", "client_streams", "key_api", "key_auth", "bulk_keys",
        "small_tables", "job_files", "http_api", "upgrade_from", "restore",
        "idle_days", "walk", "containers", "mesh", "write_bursts",
        "loop_appends", "volumes", "zones", "regions"}) {
    int64_t sum = 0;
    for (uint64_t seed = 1; seed <= 100; ++seed) {
      sum += FindOptionField(name)->get(DrawServiceOptions(seed));
    }
    EXPECT_GT(sum, 0) << name;
  }
}

TEST(ServiceOptionsTest, AllThatSeedsDrawIsFair) {
  const ClusterSubject subject;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    SwarmOptions options = subject.DrawOptions(seed);
    // One second already generates enough faults and operations.
    options.fault_time = Seconds(1);
    EXPECT_TRUE(IsFair(subject.Draw(seed, options))) << seed;
    subject.MakeWalk(seed, options);
    options.fault_time = Seconds(1);
    EXPECT_TRUE(IsFair(subject.Draw(seed, options))) << seed << " walks";
  }
}

}  // namespace
}  // namespace jaco::sim
