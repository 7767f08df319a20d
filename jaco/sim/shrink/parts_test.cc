#include "jaco/sim/shrink/parts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

using ::testing::ElementsAre;

Instant At(int64_t us) { return Instant() + Microseconds(us); }

Scenario Example() {
  Scenario scenario;
  scenario.options.servers = 3;
  scenario.options.spares = 2;
  scenario.faults = {{At(1500), FaultKind::kPause, 5, 2, Microseconds(700), 9},
                     {At(2000), FaultKind::kCrash, 2, 4, Duration(), 0},
                     {At(3000), FaultKind::kPause, kTheLeader, 1}};
  scenario.operations = {
      {At(10), "issue", 0, 1}, {At(20), "show", 4, 1}, {At(30), "issue", 7, 1}};
  return scenario;
}

TEST(PartsTest, AKindGoesAsAWhole) {
  Scenario scenario = Example();
  EXPECT_THAT(FaultKindsOf(scenario),
              ElementsAre(FaultKind::kCrash, FaultKind::kPause));
  ASSERT_TRUE(kFaultKindParts.remove(scenario, 1, 2));
  EXPECT_THAT(FaultKindsOf(scenario), ElementsAre(FaultKind::kCrash));
  ASSERT_TRUE(kOperationKindParts.remove(scenario, 0, 1));
  EXPECT_THAT(OperationKindsOf(scenario), ElementsAre("show"));
}

TEST(PartsTest, ClientsGoAndTheOthersMoveUp) {
  Scenario scenario = Example();
  ASSERT_EQ(kClientParts.count(scenario), 3u);
  ASSERT_TRUE(kClientParts.remove(scenario, 1, 2));
  ASSERT_EQ(scenario.operations.size(), 2u);
  ASSERT_EQ(kClientNumberParts.count(scenario), 1u);
  ASSERT_TRUE(kClientNumberParts.remove(scenario, 0, 1));
  EXPECT_EQ(scenario.operations[0].client, 0u);
  EXPECT_EQ(scenario.operations[1].client, 1u);
  EXPECT_EQ(kClientNumberParts.count(scenario), 0u);
}

TEST(PartsTest, NodesBehindThoseThatGoMoveUp) {
  Scenario scenario = Example();
  ASSERT_TRUE(kNodeParts.remove(scenario, 2, 4));  // Nodes 3 and 4.
  EXPECT_EQ(scenario.options.servers, 2);
  EXPECT_EQ(scenario.options.spares, 1);
  EXPECT_EQ(scenario.faults[0].node, 3);
  EXPECT_EQ(scenario.faults[1].node, 2);
  EXPECT_EQ(scenario.faults[1].peer, 3);
  EXPECT_EQ(scenario.faults[2].node, kTheLeader);
  EXPECT_FALSE(kNodeParts.remove(scenario, 0, 2)) << "nobody founds a cluster";
}

TEST(PartsTest, TimesAreRounded) {
  Scenario scenario = Example();
  ASSERT_EQ(kFractionParts.count(scenario), 5u);
  ASSERT_TRUE(kFractionParts.remove(scenario, 0, 1));
  EXPECT_EQ(scenario.faults[0].at, At(1000));
  EXPECT_EQ(scenario.faults[0].length, Microseconds(700));
  ASSERT_TRUE(kFractionParts.remove(scenario, 0, 4));
  EXPECT_EQ(kFractionParts.count(scenario), 0u);
}

TEST(PartsTest, ZeroesRandomDraws) {
  Scenario scenario = Example();
  ASSERT_EQ(kDrawParts.count(scenario), 4u);
  ASSERT_TRUE(kDrawParts.remove(scenario, 1, 4));
  EXPECT_EQ(scenario.faults[0].draw, 9u);
  EXPECT_EQ(kDrawParts.count(scenario), 1u);
}

}  // namespace
}  // namespace jaco::sim
