#include "jaco/cmd/daemon/agent_dir.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace jaco::cmd {
namespace {

TEST(PlaceVolumesTest, MovesOldVolumesOutOfTheDataDirectory) {
  namespace fs = std::filesystem;
  std::string root = fs::canonical(::testing::TempDir()) / "volumes-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  Config config;
  config.data_dir = root + "/data/";
  const std::string inside = config.data_dir + "/agent/volumes";
  const std::string outside = root + "/data-volumes";
  fs::create_directories(inside + "/old");
  for (const bool wipes : {false, false, true}) {
    if (wipes) fs::remove_all(config.data_dir);
    ASSERT_TRUE(MakeAgentDirectory(config).ok());
    EXPECT_EQ(PlaceVolumes(config), outside);
    EXPECT_TRUE(fs::equivalent(inside + "/old", outside + "/old"));
  }
  // If both places have volumes, nothing moves.
  fs::remove(inside);
  fs::create_directories(inside + "/other");
  EXPECT_EQ(PlaceVolumes(config), inside);
  EXPECT_TRUE(fs::exists(outside + "/old"));
  fs::remove_all(root);
}

TEST(PlaceVolumesTest, SymlinksDoNotHideWhereTheVolumesAre) {
  std::string root = ::testing::TempDir() + "/linksXXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  std::filesystem::create_directories(root + "/real/agent");
  std::filesystem::create_directory(root + "/real-volumes");
  std::filesystem::create_symlink("real", root + "/link");
  Config config;
  config.data_dir = root + "/link/";
  config.agent.directory = root + "/real/agent";
  EXPECT_TRUE(HasVolumesInDataDirectory(config));
  std::filesystem::create_symlink(root + "/real-volumes",
                                  root + "/real/agent/volumes");
  EXPECT_FALSE(HasVolumesInDataDirectory(config));
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace jaco::cmd
