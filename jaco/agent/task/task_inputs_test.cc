#include "jaco/agent/task/task_inputs.h"

#include <cstdlib>
#include <string>

#include "gtest/gtest.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {
namespace {

TEST(TaskInputsTest, AnAbsoluteCommandIsAPathAsTheTaskSeesIt) {
  ProcessSpec spec = {.command = "/local/run", .files = {{"local/run"}}};
  MakeCommandFileExecutable("/a1/web", spec);
  EXPECT_EQ(spec.files[0].mode, 0644);
  spec.isolation.emplace();
  MakeCommandFileExecutable("/a1/web", spec);
  EXPECT_EQ(spec.files[0].mode, 0755);
}

TEST(TaskInputsTest, AFileReplacesTheEmptyDirectoryThatAMountCreated) {
  std::string top = testing::TempDir() + "/inputs-XXXXXX";
  ASSERT_NE(mkdtemp(top.data()), nullptr);
  ASSERT_TRUE(MakePrivateDirectory(top + "/web").ok());
  const TaskDirectory home(top, "web");
  const auto replaces = [&](const std::string& path) {
    EXPECT_TRUE(home.Find(path, /*creates=*/true).ok());
    return home.Write({TaskFile{.path = path, .bytes = "text"}}).ok();
  };
  EXPECT_FALSE(replaces("local"));
  EXPECT_TRUE(replaces("local/etc/app.conf"));
  EXPECT_FALSE(replaces("local/etc"));
  EXPECT_EQ(ReadOrEmpty(top + "/web/local/etc/app.conf"), "text");
  RemoveTree(top);
}

}  // namespace
}  // namespace jaco::agent
