// Tests that allocations and standby copies prefer different zones.

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/zone.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

class ZoneRig : public testing::JobRig {
 public:
  // Adds one node for each letter, which is its zone. A dash means none.
  void AddZones(absl::string_view zones) {
    for (const char zone : zones) {
      std::string fields = "attributes { key: 'jaco.agent_level' value: '10' }";
      if (zone != '-') {
        absl::StrAppend(&fields, " attributes { key: 'jaco.zone' value: '",
                        std::string(1, zone), "' }");
      }
      AddHostWith(fields);
    }
  }
  // Returns the sorted zones of the job's live allocations.
  std::string Zones(const std::string& job = "a") const {
    std::string zones;
    for (const Allocation* one : tables.AllocationsOf(job)) {
      if (!IsLive(*one)) continue;
      const absl::string_view zone = ZoneOf(tables.FindHost(one->host_id()));
      absl::StrAppend(&zones, zone.empty() ? "-" : zone);
    }
    std::ranges::sort(zones);
    return zones;
  }
  // Returns false if allocations keep moving.
  bool RebalanceAll() {
    for (int round = 0; round < 100; ++round) {
      const size_t before = tables.allocations().size();
      for (const std::string& id : tables.index().rebalancing)
        Do("job_evaluate { job_id: '" + id + "' }");
      Settle();
      Obey();
      if (tables.allocations().size() == before) return true;
    }
    return false;
  }
};

class NodeZonesTest : public ::testing::Test, public ZoneRig {};

TEST_F(NodeZonesTest, EachZoneGetsOneBeforeAnyGetsTwo) {
  AddZones("aaaabbc");
  Launch(testing::JobOf("a", 3));
  EXPECT_EQ(Zones(), "abc");
  Launch(testing::JobOf("a", 5));
  EXPECT_EQ(Zones(), "aabbc");
}

TEST_F(NodeZonesTest, ASmallZoneDoesNotPileUpAllocations) {
  AddZones("aaaaab");
  Launch(testing::JobOf("a", 6));
  EXPECT_EQ(Zones(), "aaaaab");
}

TEST_F(NodeZonesTest, ANodeWithoutAZoneIsAZoneOfItsOwn) {
  AddZones("aa--");
  Launch(testing::JobOf("a", 3));
  EXPECT_EQ(Zones(), "--a");
}

TEST_F(NodeZonesTest, AnUpdateKeepsTheSpread) {
  AddZones("aaaaaabc");
  Job job = testing::JobOf("a", 3);
  Launch(job);
  Obey();
  job.mutable_groups(0)->mutable_tasks(0)->add_args("new");
  Launch(job);
  Obey();
  Settle();
  EXPECT_EQ(tables.allocations().size(), 6);
  EXPECT_EQ(Zones(), "abc");
}

TEST_F(NodeZonesTest, TheJobsOwnPreferencesWin) {
  AddZones("aabbc");
  Launch(testing::JobOf("a", 2,
                        "affinities { weight: 1 condition { left: "
                        "'${attr.jaco.zone}' operand: '=' right: 'b' } }"));
  EXPECT_EQ(Zones("a"), "bb");
  Launch(testing::JobOf("b", 3,
                        "spreads { attribute: '${attr.jaco.zone}' weight: 1 "
                        "targets { value: 'a' percent: 100 } }"));
  EXPECT_EQ(Zones("b"), "aaa");
}

TEST_F(NodeZonesTest, RebalancingUsesNewZones) {
  AddZones("aaa");
  Launch(testing::JobOf("a", 3, "rebalance: true"));
  Obey();
  AddZones("bc");
  EXPECT_TRUE(RebalanceAll());
  EXPECT_EQ(Zones(), "abc");
}

TEST(ZoneRebalanceTest, AlwaysTerminates) {
  for (uint64_t seed = 0; seed < 40; ++seed) {
    Prng prng(seed);
    ZoneRig rig;
    const auto add = [&](uint64_t nodes) {
      for (; nodes > 0; --nodes)
        rig.AddZones(std::string(1, "abc-"[prng.Below(4)]));
    };
    add(2);
    for (const char* name : {"a", "b", "c"}) {
      rig.Launch(testing::JobOf(name, static_cast<uint32_t>(prng.Between(1, 5)),
                                "rebalance: true"));
    }
    rig.Obey();
    add(prng.Between(1, 6));
    EXPECT_TRUE(rig.RebalanceAll()) << seed;
  }
}

TEST_F(NodeZonesTest, AStandbyPrefersAnotherZone) {
  AddZones("aa");
  auto volume =
      testing::Parsed<Volume>("id: 'v' name: 'v' name_space: 'default'");
  volume.set_host_id(HostId(1));
  tables.Put(volume);
  const auto choose = [&](const std::string& named) {
    return ChooseCopyHost(tables, {&volume}, named, HostId(1)).value_or("");
  };
  EXPECT_EQ(choose(""), HostId(2));
  AddZones("b");
  EXPECT_EQ(choose(""), HostId(3));
  EXPECT_EQ(choose(HostId(2)), HostId(2));
}

TEST_F(NodeZonesTest, AMoveAvoidsTheZoneOfTheStandby) {
  AddZones("abbc");
  auto volume =
      testing::Parsed<Volume>("id: 'v' name: 'v' name_space: 'default'");
  volume.set_host_id(HostId(1));
  volume.mutable_standby()->set_host_id(HostId(2));
  tables.Put(volume);
  EXPECT_EQ(PlanMove(tables, volume, "").value_or(VolumeStart()).host_id(),
            HostId(4));
}

}  // namespace
}  // namespace jaco::jobs
