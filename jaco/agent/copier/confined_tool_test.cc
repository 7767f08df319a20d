#include "jaco/agent/copier/confined_tool.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/tls_tunnel.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/time.h"

namespace jaco::agent::copier {
namespace {

class ConfinedToolTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    volume_ = root_ + "/volume";
    ASSERT_TRUE(MakePrivateDirectory(volume_).ok());
    ASSERT_TRUE(ReplaceContents(volume_ + "/inside", "").ok());
    ASSERT_TRUE(ReplaceContents(root_ + "/outside", "").ok());
    ASSERT_EQ(symlink(root_.c_str(), (volume_ + "/link").c_str()), 0);
  }
  void TearDown() override { RemoveTree(root_); }

  absl::Status Execute(std::vector<std::string> arguments) const {
    return StatusOfExit(
        "tool", RunConfined(Worker({}, -1), {.arguments = std::move(arguments),
                                             .readable = {volume_},
                                             .directory = volume_}));
  }

  static std::string HostnameWithKey(char key) {
    WorkOrder order;
    order.set_private_key(std::string(kPrivateKeyBytes, key));
    std::string name;
    const Tool tool = {.arguments = {"uname", "-n"},
                       .on_line = [&](auto line) { name = std::string(line); }};
    EXPECT_EQ(StatusOfExit("uname", RunConfined(Worker(order, -1), tool)),
              absl::OkStatus());
    return name;
  }

  std::string root_ = ::testing::TempDir() + "/tool-XXXXXX";
  std::string volume_;
};

TEST_F(ConfinedToolTest, OnlyReadsItsDirectory) {
  const int flags = CLONE_NEWNS | (geteuid() == 0 ? 0 : CLONE_NEWUSER);
  if (Child::Fork([] { return 0; }, flags).Finish(Seconds(20)) != 0)
    GTEST_SKIP() << "needs namespaces: mount";
  EXPECT_EQ(Execute({"cat", "inside"}), absl::OkStatus());
  EXPECT_FALSE(Execute({"rm", "inside"}).ok());
  EXPECT_FALSE(Execute({"cat", "../outside"}).ok());
  EXPECT_FALSE(Execute({"cat", "link/outside"}).ok());
  // The host's name is hidden too, since restic tells nodes apart by it.
  EXPECT_EQ(HostnameWithKey('a'), HostnameWithKey('a'));
  EXPECT_NE(HostnameWithKey('a'), HostnameWithKey('b'));
}

TEST_F(ConfinedToolTest, NamesAMissingProgram) {
  EXPECT_THAT(Execute({"no-such-tool"}).ToString(),
              ::testing::HasSubstr("no-such-tool is not installed"));
}

// The lines are shortened from `restic check` of 0.18.
TEST(StatusOfExitTest, ContinuesAfterAHeading) {
  ToolExit exit;
  exit.code = 1;
  exit.errors =
      "error for tree cdc01485:\n"
      "  decrypting blob <tree/cdc01485> from 40773231 failed\n"
      "The repository contains damaged pack files.\n"
      "Fatal: repository contains errors\n";
  EXPECT_EQ(StatusOfExit("restic", exit).message(),
            "restic failed with exit code 1: repository contains errors: "
            "error for tree cdc01485: decrypting blob <tree/cdc01485> from "
            "40773231 failed");
}

TEST_F(ConfinedToolTest, AListedPathStaysInTheCopy) {
  const std::string outside = root_ + "/outside";
  std::filesystem::create_hard_link(outside, root_ + "/twin");
  FileEntry file;
  for (const char* path : {"../outside", "link/outside", outside.c_str()}) {
    file.set_path(path);
    InvalidateCopy(volume_, file, true).IgnoreError();
    EXPECT_TRUE(std::filesystem::exists(outside)) << path;
  }
  file.set_path("outside");
  EXPECT_TRUE(InvalidateCopy(root_, file, true).ok());
  EXPECT_FALSE(std::filesystem::exists(outside));
}

}  // namespace

}  // namespace jaco::agent::copier
