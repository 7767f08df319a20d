// Volumes that no job uses stay in the pools that their namespace may use.

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/scheduler/volume_host.h"
#include "jaco/jobs/scheduler/volume_moves.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

TEST(TeamVolumesTest, AVolumeGoesOnlyToThePoolsOfItsNamespace) {
  testing::JobRig rig;
  const std::string agent =
      "attributes { key: 'jaco.agent_level' value: '10' }";
  rig.AddHostWith(agent + " node_pool: 'edge'");
  rig.AddHostWith(agent);
  rig.Do(
      "namespace_put { name: 'red' grants { restricted: true node_pools: "
      "'edge' } }");
  const std::string edge = rig.HostId(1), shared = rig.HostId(2);
  for (const std::string team : {"default", "red"}) {
    Volume volume;
    volume.set_name("data");
    volume.set_name_space(team);
    const std::string& own = team == "red" ? edge : shared;
    EXPECT_EQ(ChooseCopyHost(rig.tables, {&volume}, "").value_or(""), own);
    EXPECT_EQ(ChooseImportHost(rig.tables, volume, nullptr).value_or(""), own);
    EXPECT_EQ(ChooseVolumeHost(rig.tables, volume, "", {}).value_or(""), own);
    // Only a restricted namespace cannot name another node.
    volume.set_host_id(team == "red" ? shared : edge);
    EXPECT_EQ(ChooseCopyHost(rig.tables, {&volume}, volume.host_id()).ok(),
              team == "default");
    EXPECT_EQ(ChooseVolumeHost(rig.tables, volume, "", {}).ok(),
              team == "default");
  }
}

}  // namespace
}  // namespace jaco::jobs
