#include "jaco/env/posix/program/run_program.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::env {
namespace {

using ::testing::FieldsAre;

TEST(RunProgramTest, OnlyAConfinedProgramFailsAtTheOutputLimit) {
  Program program = {"/bin/sh", {"sh"}, {"A=b"}, "echo $A >&2; echo long"};
  program.output_bytes_max = 2;
  EXPECT_THAT(RunProgram(program).value(), FieldsAre(true, "lo", "b\n"));
  program.confine = [] { return true; };
  EXPECT_FALSE(RunProgram(program).value().succeeded);
}

TEST(RunProgramTest, TheDeadlineAndTheWatchKillTheProgram) {
  Program program = {"/bin/sleep", {"sleep", "999"}};
  program.deadline = PosixClock().Now();
  EXPECT_FALSE(RunProgram(program).value().succeeded);
  program.deadline = Instant::Never();
  program.watch = [] { return absl::CancelledError(); };
  EXPECT_TRUE(absl::IsCancelled(RunProgram(program).status()));
}

TEST(RunProgramTest, OnlyAForegroundProgramInheritsTheEnvironment) {
  Program program = {"/usr/bin/printenv", {"printenv", "PATH"}};
  EXPECT_FALSE(RunProgram(program).value().succeeded);
  program.in_foreground = true;
  program.path = "printenv";
  EXPECT_TRUE(RunProgram(program).value().succeeded);
  program.path = "/absent";
  EXPECT_TRUE(absl::IsNotFound(RunProgram(program).status()));
}

}  // namespace
}  // namespace jaco::env
