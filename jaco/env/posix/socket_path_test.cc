#include "jaco/env/posix/socket_path.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "gtest/gtest.h"

namespace jaco::env {
namespace {

TEST(SocketPlaceTest, RefusesWhatAnyUserCouldHaveMade) {
  std::string root = "/tmp/jaco-place-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  const std::string shared = root + "/shared";
  const std::string socket = shared + "/run/sock";
  std::filesystem::create_directories(shared + "/run");
  std::filesystem::create_symlink("shared/run", root + "/link");
  std::filesystem::create_symlink("loop", root + "/loop");
  EXPECT_FALSE(CheckSocketPath(socket).ok());
  EXPECT_FALSE(CheckSocketPath(root + "/loop").ok());
  std::ofstream(socket) << "";
  for (const std::string& path : {socket, root + "/link/sock"}) {
    for (const mode_t mode : {0775, 0777, 01777}) {
      ASSERT_EQ(chmod(shared.c_str(), mode), 0);
      EXPECT_EQ(CheckSocketPath(path).ok(), mode != 0777) << path << mode;
    }
  }
  if (geteuid() == 0 && chown((shared + "/run").c_str(), 1, 1) == 0) {
    EXPECT_TRUE(absl::IsPermissionDenied(CheckSocketPath(socket)));
    chmod(shared.c_str(), 0755);
    EXPECT_TRUE(CheckSocketPath(socket).ok());
  }
  std::filesystem::remove_all(root);
}

}  // namespace
}  // namespace jaco::env
