#include "jaco/sim/cluster/regions/region_run.h"

#include <cstdint>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "jaco/sim/cluster/regions/region_goals.h"
#include "jaco/sim/cluster/regions/region_operator.h"
#include "jaco/sim/cluster/regions/region_port.h"
#include "jaco/sim/cluster/run/simulation.h"

namespace jaco::sim {
namespace {

TEST(RegionRunTest, SeedsPassAndRepeat) {
  const ClusterSubject subject;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    SwarmOptions options = DrawRegionWorld(seed);
    options.fault_time = Seconds(10);
    const Scenario scenario = subject.Draw(seed, options);
    ASSERT_TRUE(subject.Check(scenario).ok());
    const RunResult result = subject.Run(scenario, nullptr);
    EXPECT_FALSE(result.violation.has_value()) << result.violation->detail;
    EXPECT_GT(result.operations, 10U);
    const auto from_file = ParseScenario(ScenarioText(scenario));
    ASSERT_TRUE(from_file.ok()) << from_file.status();
    EXPECT_EQ(subject.Run(*from_file, nullptr).hash, result.hash);
  }
}

TEST(RegionRunTest, RefusesWhatItCannotRun) {
  Scenario scenario;
  scenario.options = DrawRegionWorld(1);
  EXPECT_TRUE(CheckRegionScenario(scenario).ok());
  scenario.options.keys = true;
  EXPECT_FALSE(CheckRegionScenario(scenario).ok());
  scenario.options.keys = false;
  scenario.faults.emplace_back().kind = FaultKind::kBitRot;
  EXPECT_FALSE(CheckRegionScenario(scenario).ok());
}

// Two federated regions with one server each. West follows east.
class RegionGoalsTest : public testing::Test {
 protected:
  static Scenario TwoRegions() {
    Scenario scenario;
    scenario.seed = 1;
    scenario.options.servers = scenario.options.regions = 2;
    return scenario;
  }

  void SetUp() override {
    operator_.FormRegions();
    ASSERT_NE(MissingMember(world_), "");
    ASSERT_TRUE(site_.Repeat("the regions join", [this] {
      return operator_.Repair() && operator_.AcceptChanges() &&
             MissingMember(world_).empty();
    })) << findings_.first()->detail;
    site_.Sleep(Seconds(5));
  }

  void Partition() {
    site_.fabric().Cut(1, 2);
    site_.fabric().Cut(2, 1);
  }

  const Scenario scenario_ = TwoRegions();
  Trace trace_{nullptr};
  Findings findings_;
  RegionWorld world_{scenario_, trace_, findings_, Subject::kNoEvent};
  DrillSite& site_ = world_.site();
  RegionCaller caller_{world_};
  RegionNemesis nemesis_{world_};
  SharedObjects shared_{world_, caller_};
  RegionOperator operator_{world_, caller_, nemesis_, shared_};
};

TEST_F(RegionGoalsTest, ARemovalThatHasNotSpreadIsMissing) {
  EXPECT_EQ(MissingAgreement(world_), "");
  Partition();
  ASSERT_EQ(
      caller_
          .Call({.entry = 1, .http = {"DELETE", "/v1/federation/region/west"}})
          .status,
      200);
  EXPECT_EQ(MissingAgreement(world_),
            "s2 does not know that it was removed by s1");
}

TEST_F(RegionGoalsTest, AnUnreachableRegionIsMissing) {
  Partition();
  site_.Sleep(Seconds(8));
  EXPECT_TRUE(
      absl::StartsWith(MissingMember(world_), "s1 does not reach west"));
}

TEST_F(RegionGoalsTest, AnObjectThatWasNotCopiedIsMissing) {
  ASSERT_TRUE(world_.has_authority());
  EXPECT_EQ(shared_.MissingCopy(), "");
  Partition();
  caller_.Call(
      {.entry = 1, .http = {"PUT", "/v1/namespace/new", R"({"Name":"new"})"}});
  EXPECT_TRUE(absl::EndsWith(shared_.MissingCopy(), "has namespace/new"));
}

TEST_F(RegionGoalsTest, AStreamIsALeak) {
  EXPECT_EQ(LeakedResource(world_), "");
  caller_.Send({.entry = 1,
                .region = "west",
                .http = {.target = "/v1/event/stream", .token = kRegionSecret}},
               Prng(1));
  site_.Sleep(Seconds(1));
  EXPECT_EQ(LeakedResource(world_), "s2 has a jaco_event_streams above 0");
}

TEST_F(RegionGoalsTest, AConnectionIsALeak) {
  StreamHost client(site_.queue(), kWorld);
  const auto stream =
      RegionPort::Of(site_.at(1)).Connect(client, "", {}, Prng(1));
  EXPECT_EQ(LeakedResource(world_), "connections have 5 ends instead of 4");
}

TEST_F(RegionGoalsTest, TimersAreALeak) {
  for (int i = 0; i < 30; ++i)
    site_.at(1).computer().hardware().loop.After(Seconds(100), [] {});
  EXPECT_TRUE(absl::EndsWith(LeakedResource(world_), " timers"));
}

}  // namespace
}  // namespace jaco::sim
