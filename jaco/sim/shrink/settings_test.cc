#include "jaco/sim/shrink/settings.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "jaco/sim/faults/schedule.h"
#include "jaco/sim/scenario.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim {
namespace {

bool Has(const SwarmOptions& options, const std::string& name) {
  const std::vector<Setting> settings = SettingsOf(options);
  return std::any_of(
      settings.begin(), settings.end(),
      [&name](const Setting& setting) { return setting.name == name; });
}

SwarmOptions CalmOptions() {
  SwarmOptions options;
  for (const Setting& setting : SettingsOf(options)) setting.Calm(options);
  return options;
}

TEST(SettingsTest, ThoseOfACalmWorldAreNone) {
  EXPECT_TRUE(SettingsOf(CalmOptions()).empty());
}

TEST(SettingsTest, EachIsNamedAndBecomesCalm) {
  SwarmOptions options = CalmOptions();
  options.link.loss = 4000;
  options.FaultsOf(FaultKind::kReaddress).interval = Seconds(1);
  ASSERT_TRUE(Has(options, "loss_ppm"));
  ASSERT_TRUE(Has(options, "rate readdress"));
  for (const Setting& setting : SettingsOf(options)) setting.Calm(options);
  EXPECT_TRUE(SettingsOf(options).empty());
}

TEST(SettingsTest, TimeoutsGoTogether) {
  SwarmOptions options = CalmOptions();
  options.heartbeat_interval = Milliseconds(80);
  options.election_timeout = Milliseconds(320);
  const std::vector<Setting> settings = SettingsOf(options);
  ASSERT_EQ(settings.size(), 1u);
  settings[0].Calm(options);
  EXPECT_EQ(options.heartbeat_interval, Milliseconds(30));
  EXPECT_EQ(options.election_timeout, Milliseconds(300));
}

TEST(SettingsTest, LivenessTimeIsNotShrunk) {
  SwarmOptions options = CalmOptions();
  options.liveness_time = Seconds(60);
  EXPECT_TRUE(SettingsOf(options).empty());
}

TEST(SettingsTest, WorldsThatNoClusterCanStandAreNotFair) {
  Scenario scenario;
  EXPECT_TRUE(IsFair(scenario));
  scenario.options.heartbeat_interval = scenario.options.election_timeout;
  EXPECT_FALSE(IsFair(scenario));

  scenario = {};
  scenario.faults.push_back({.kind = FaultKind::kReaddress});
  EXPECT_FALSE(IsFair(scenario)) << "nobody asks where hosts are";
  scenario.options.FaultsOf(FaultKind::kReaddress).interval = Seconds(1);
  EXPECT_FALSE(IsFair(scenario)) << "nobody takes over new addresses";
  scenario.options.voter_policy = true;
  EXPECT_FALSE(IsFair(scenario)) << "members are removed";
  scenario.options.remove_dead_after = Seconds(100'000);
  EXPECT_TRUE(IsFair(scenario));
}

}  // namespace
}  // namespace jaco::sim
