#include "jaco/agent/network/detached_program.h"

#include <csignal>
#include <string>

#include "gtest/gtest.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {
namespace {

TEST(DetachedProgramTest, OnlyTheRecordedProcessIsAdopted) {
  const std::string stem = testing::TempDir() + "/adopted";
  const DetachedProgram program(stem);
  ASSERT_EQ(DetachedProgram(stem).Start(
                {"sh", "-c", "trap '' TERM; echo up; exec sleep 60"},
                [&] { return program.LastOutput() == "up"; }),
            absl::OkStatus());
  const std::string identity = ReadOrEmpty(stem + ".pid");
  ASSERT_TRUE(ReplaceContents(stem + ".pid", identity + "other boot").ok());
  EXPECT_FALSE(program.Signal(SIGKILL));
  ASSERT_TRUE(ReplaceContents(stem + ".pid", identity).ok());
  EXPECT_TRUE(program.IsRunning());
  program.Stop(Milliseconds(10));
  EXPECT_NE(kill(std::stoi(identity), 0), 0);
}

TEST(DetachedProgramTest, AnErrorIncludesTheOutput) {
  const DetachedProgram program(testing::TempDir() + "/failing");
  EXPECT_EQ(
      program.Start({"sh", "-c", "echo bad port >&2"}, [] { return false; })
          .message(),
      "sh exited: bad port");
}

}  // namespace
}  // namespace jaco::agent
