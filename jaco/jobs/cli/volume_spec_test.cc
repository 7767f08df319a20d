#include "jaco/jobs/cli/volume_spec.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::jobs::cli {
namespace {

TEST(VolumeSpecTest, ConvertsToTheMembersOfTheApi) {
  const auto json = VolumeSpecToJson("v.hcl", R"(
type = "host"
name = "data"
capacity_min = "1.5KiB"
capacity_max = "2G"
parameters = { uid = 70 }
capability {
  access_mode = "single-node-writer"
}
constraint {
  attribute = "${meta.disk}"
  value = "ssd"
}
)");
  ASSERT_TRUE(json.ok()) << json.status();
  EXPECT_EQ(
      *json,
      R"({"Name":"data","RequestedCapacityMinBytes":1536,)"
      R"("RequestedCapacityMaxBytes":2000000000,"Parameters":{"uid":"70"},)"
      R"("RequestedCapabilities":[{"AccessMode":"single-node-writer"}],)"
      R"("Constraints":[{"LTarget":"${meta.disk}","RTarget":"ssd"}]})");
}

TEST(VolumeSpecTest, NamesMistakesWithTheirLine) {
  const std::pair<const char*, const char*> cases[] = {
      {"\ntype = \"csi\"", "v.hcl:2: only volumes"},
      {"nam = 1", "did you mean \"name\""},
      {"name = []", "must be a string"},
      {"capability = 1", "must be a block"},
      {"capacity_min = \"-1G\"", "must be a size"}};
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(std::string(VolumeSpecToJson("v.hcl", text).status().message()),
                testing::HasSubstr(error));
  }
}

}  // namespace
}  // namespace jaco::jobs::cli
