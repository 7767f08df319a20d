#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/app/config/settings.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/lifecycle/daemon/daemon_steps.h"
#include "jaco/sim/cluster/lifecycle/daemon/setting_table.h"
#include "jaco/sim/cluster/lifecycle/daemon/settings_model.h"
#include "jaco/sim/cluster/lifecycle/daemon/sim_recording.h"
#include "jaco/sim/cluster/lifecycle/daemon/site_settings.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/world/env/sim_pki.h"
#include "jaco/sim/env/sim_host.h"
#include "jaco/sim/env/sim_network.h"

namespace jaco::sim {
namespace {

using ::testing::HasSubstr;

TEST(SettingsModelTest, KnowsEverySetting) {
  std::vector<std::string> keys;
  for (const SettingRow& row : SettingRows({}, {})) keys.emplace_back(row.key);
  EXPECT_THAT(keys, ::testing::UnorderedElementsAreArray(cmd::SettingKeys()));
}

TEST(SettingsModelTest, RandomCasesPass) {
  Prng prng(1);
  for (int i = 0; i < 500; ++i)
    ASSERT_EQ(CheckSettings(DrawSettingsCase(prng)), "");
}

TEST(SettingsModelTest, FindsWrongValuesAndWrongErrors) {
  SettingsCase intent;
  for (const SettingRow& row : SettingRows({}, {}))
    intent.values.emplace(row.key, row.fallback);
  EXPECT_EQ(CheckSettings(intent), "");
  intent.environment["JACO_LOG"] = "warn";
  EXPECT_THAT(CheckSettings(intent), HasSubstr("log_level is"));
  intent.RefuseIf(true, "priority");
  EXPECT_THAT(CheckSettings(intent), HasSubstr("no error about priority"));
  intent.environment["JACO_LOG"] = "loud";
  EXPECT_THAT(CheckSettings(intent), HasSubstr("unexpected error"));
}

class DaemonDrillTest : public ::testing::Test {
 protected:
  Trace trace_{nullptr};
  Findings findings_;
  DrillContext drill_{{.seed = 1}, trace_, findings_};
};

TEST_F(DaemonDrillTest, FindsAnInputThatBypassesTheRecording) {
  SimComputer& computer = drill_.site.at(1).computer();
  computer.Start(Duration());
  SimComputer::Hardware& hardware = computer.hardware();
  SimNetwork network(drill_.site.fabric(), 1);
  SimPki pki(&hardware.entropy);
  SimHost host("10.0.0.1");
  SimRecording recording;
  auto app = recording.Start(LoadSiteSettings({}, "s1", "10.0.0.1"),
                             {.clock = &hardware.clock,
                              .loop = &hardware.loop,
                              .network = &network,
                              .disk = &hardware.disk,
                              .entropy = &hardware.entropy,
                              .logger = &hardware.logger,
                              .pki = &pki,
                              .host = &host},
                             computer.files(), {}, 1 << 20);
  EXPECT_EQ(recording.Check(*app), "");
  app->inside().server().Start([](const absl::Status&) {},
                               [](const absl::Status&) {});
  EXPECT_THAT(recording.Check(*app), HasSubstr("not recorded"));
  app.reset();
  computer.CutOff(StopKind::kKill);
  computer.Stop(StopKind::kKill);
}

TEST_F(DaemonDrillTest, FindsALeaderThatExitsWithoutASuccessor) {
  DrillCluster cluster = PlanCluster(drill_, 3);
  FormCluster(drill_, cluster);
  for (const NodeNumber from : cluster.servers) {
    for (const NodeNumber to : cluster.servers) {
      if (from != to) drill_.site.fabric().Cut(from, to);
    }
  }
  TerminateLeader(drill_, cluster);
  EXPECT_EQ(findings_.first().value().invariant, "shutdown");
}

}  // namespace

}  // namespace jaco::sim
