#include "jaco/sim/cluster/jobs/agent/allocation_rules.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::sim {
namespace {

class AllocationRulesTest : public ::testing::Test {
 protected:
  void Start(const std::string& task, const agent::ProcessSpec& spec = {},
             const std::string& allocation = "a") {
    rules_.OnStart({}, group_, {allocation, task}, spec);
  }
  void StartUpToMain() {
    Start("init");
    Start("side");
    rules_.OnEnd({"a", "init"}, {});
    Start("main");
    EXPECT_EQ(Broken(), "");
  }
  std::string Broken() const {
    return findings_.first() ? findings_.first()->invariant : "";
  }

  const jobs::Group group_ = jobs::testing::Parsed<jobs::Group>(R"(
    volumes { name: "v" access_mode: "single-node-single-writer" }
    tasks { name: "main" }
    tasks { name: "init" lifecycle { hook: HOOK_PRESTART }
            volume_mounts { volume: "v" destination: "/d" } }
    tasks { name: "side" lifecycle { hook: HOOK_PRESTART sidecar: true } }
    tasks { name: "last" lifecycle { hook: HOOK_POSTSTOP } })");
  Findings findings_;
  AllocationRules rules_{findings_};
};

TEST_F(AllocationRulesTest, MainTaskAfterAFailedPrestartTask) {
  Start("init");
  Start("side");
  rules_.OnEnd({"a", "init"}, {.exit_code = 1});
  Start("main");
  EXPECT_EQ(Broken(), "task_order");
}

TEST_F(AllocationRulesTest, EarlyPoststopTask) {
  StartUpToMain();
  Start("last");
  EXPECT_EQ(Broken(), "task_order");
}

TEST_F(AllocationRulesTest, SkippedPoststopTask) {
  StartUpToMain();
  rules_.OnComplete(group_, "a");
  EXPECT_EQ(Broken(), "task_order");
}

TEST_F(AllocationRulesTest, SidecarStopsFirst) {
  StartUpToMain();
  rules_.OnStop(group_, {"a", "side"});
  EXPECT_EQ(Broken(), "task_order");
}

TEST_F(AllocationRulesTest, SecondWriter) {
  agent::ProcessSpec spec;
  spec.isolation.emplace().mounts = {
      {agent::TaskMount::Kind::kVolume, "/v", "/d"}};
  Start("init", spec, "a");
  rules_.OnEnd({"a", "init"}, {});
  Start("init", spec, "b");
  EXPECT_EQ(Broken(), "");
  Start("init", spec, "c");
  EXPECT_EQ(Broken(), "task_volume");
}

TEST_F(AllocationRulesTest, WrongNetwork) {
  agent::ProcessSpec spec;
  spec.network_namespace = "/netns/1";
  Start("init", spec);
  EXPECT_EQ(Broken(), "task_network");
}

TEST_F(AllocationRulesTest, LostData) {
  rules_.OnFiles(group_, {"c", "main"}, {.disk = "ab"}, "b");
  EXPECT_EQ(Broken(), "");
  rules_.OnFiles(group_, {"c", "main"}, {.disk = "a"}, "b");
  EXPECT_EQ(Broken(), "task_disk");
}

}  // namespace
}  // namespace jaco::sim
