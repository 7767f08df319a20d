#include "jaco/sim/cluster/members/leaks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "jaco/sim/cluster/world/testing/world_runner.h"

namespace jaco::sim {
namespace {

class LeaksTest : public ::testing::Test {
 protected:
  LeaksTest() { runner_.RunFor(Seconds(3)); }

  std::string Finding() {
    AwaitNoLeaks(runner_, world_);
    return world_.findings().first().value_or(Violation()).detail;
  }

  Trace trace_{nullptr};
  World world_{1, SwarmOptions(), trace_};
  WorldRunner runner_{world_};
};

TEST_F(LeaksTest, AnIdleClusterHasNone) { EXPECT_EQ(Finding(), ""); }

TEST_F(LeaksTest, ReportsTimers) {
  for (int i = 0; i < 20; ++i)
    world_.node(2).hardware().loop.After(Seconds(3600), [] {});
  EXPECT_THAT(Finding(),
              ::testing::HasSubstr("node 2 has more than 16 timers"));
}

TEST_F(LeaksTest, ReportsADeletedFileThatIsStillOpen) {
  SimFileSystem& disk = world_.node(1).disk();
  const auto file = disk.Open("/jaco/old", env::OpenMode::kCreate);
  ASSERT_TRUE(disk.Remove("/jaco/old").ok());
  EXPECT_THAT(Finding(), ::testing::HasSubstr("keeps the deleted /jaco/old"));
}

TEST_F(LeaksTest, AnErrorNeedsAFaultOnItsOwnDisk) {
  const auto repair = [this](NodeNumber node) {
    world_.node(node).hardware().logger.Write(LogLevel::kError, "keys",
                                              "the key store was reset");
    return world_.findings().first().value_or(Violation()).invariant;
  };
  world_.node(1).disk().NoteCorruption();
  world_.node(2).FillDisk();
  EXPECT_EQ(repair(1), "");
  EXPECT_EQ(repair(2), "unexplained_error");
}

}  // namespace
}  // namespace jaco::sim
