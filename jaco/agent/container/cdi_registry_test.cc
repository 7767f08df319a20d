#include "jaco/agent/container/cdi_registry.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(CdiRegistryTest, FindsEachDeviceOnceAndMergesEdits) {
  const std::string directory = ::testing::TempDir() + "/cdi";
  ASSERT_TRUE(MakePrivateDirectory(directory).ok());
  ASSERT_TRUE(ReplaceContents(directory + "/broken.json", "{").ok());
  ASSERT_TRUE(ReplaceContents(directory + "/gpu.yaml", R"(---
cdiVersion: 0.7.0
kind: a.test/gpu
containerEdits: {env: [A=1], additionalGids: [0, 44]}
devices:
- name: "0"
  containerEdits: {deviceNodes: [path: /dev/null], env: [B=2]}
- name: GPU-x
  containerEdits: {deviceNodes: [{path: /dev/x, hostPath: /dev/null}]}
- name: "1:0"
  containerEdits: {deviceNodes: [path: /dev/zero, path: /dev/full]}
- name: "1:1"
  containerEdits: {deviceNodes: [path: /dev/zero, path: /dev/random]}
- name: unplugged
  containerEdits: {deviceNodes: [path: /dev/absent]}
- name: all
  containerEdits: {deviceNodes: [path: /dev/null, path: /dev/zero]}
)")
                  .ok());
  const CdiRegistry registry({directory, directory + "/absent"});
  EXPECT_THAT(
      registry.Instances(),
      ElementsAre("a.test/gpu=GPU-x", "a.test/gpu=1:0", "a.test/gpu=1:1"));
  EXPECT_THAT(registry.errors(), ElementsAre(HasSubstr("broken.json")));
  const auto edits = registry.EditsFor({"a.test/gpu=0", "a.test/gpu=1:0"});
  ASSERT_TRUE(edits.ok());
  EXPECT_THAT(edits->env, ElementsAre("A=1", "B=2"));
  EXPECT_THAT(edits->groups, ElementsAre(44));
  EXPECT_EQ(edits->nodes.size(), 3);
  EXPECT_THAT(registry.EditsFor({"a.test/gpu=9"}).status().ToString(),
              HasSubstr("broken.json"));
}

TEST(CdiRegistryTest, NamesTheEditsThatItCannotApply) {
  const std::pair<std::string, const char*> cases[] = {
      {"intelRdt: {closID: a}", "intelRdt"},
      {"netDevices: [name: a]", "netDevices"},
      {"hooks: [{hookName: poststop, path: /a}]", "poststop"},
      {"hooks: [{hookName: prestart, path: a}]", "an absolute path"},
      {"mounts: [type: tmpfs]", "tmpfs"},
      {"mounts: [{hostPath: /a, containerPath: /a, options: [shared]}]",
       "shared"},
      {"deviceNodes: [{path: /a, uid: -1}]", "a decimal number"},
      {"deviceNodes: /a", "a list"},
      {"env: [A]", "NAME=VALUE"}};
  for (const auto& [edits, error] : cases) {
    const auto spec =
        ParseCdiSpec("a.yaml", "kind: a/b\ncontainerEdits:\n  " + edits);
    EXPECT_THAT(std::string(spec.status().message()), HasSubstr(error));
  }
}

}  // namespace
}  // namespace jaco::agent
