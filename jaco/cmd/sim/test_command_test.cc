#include "jaco/cmd/sim/test_command.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <iterator>

#include "jaco/sim/subject.h"

namespace jaco::sim {
namespace {

// Seeds 3 and 4 never finish, and seed 4 also signals the test to stop. Seeds
// from 10 on are nondeterministic: each run returns a different hash.
class Endless final : public Subject {
 public:
  std::string name() const override { return "endless worlds"; }
  SwarmOptions DrawOptions(uint64_t) const override { return {}; }
  Scenario Draw(uint64_t seed, const SwarmOptions&) const override {
    Scenario scenario;
    scenario.seed = seed;
    return scenario;
  }
  absl::Status Check(const Scenario&) const override {
    return absl::OkStatus();
  }
  RunResult Run(const Scenario& scenario, Observer*, uint64_t) const override {
    static uint64_t runs = 0;
    if (scenario.seed >= 10) return {.hash = ++runs};
    if (scenario.seed == 4) kill(getppid(), SIGTERM);
    for (volatile bool on = scenario.seed > 2; on;) continue;
    return {};
  }
};

// Runs the `test` command and exits with its exit code.
[[noreturn]] void RunTest(const char* first) {
  // Death tests only match standard error.
  dup2(STDERR_FILENO, STDOUT_FILENO);
  const Endless subject;
  const auto command = MakeTestCommand(subject);
  cmd::CommandParser parser("a test");
  const cmd::CommandParser part = command->AddTo(parser);
  const char* arguments[] = {"sim",
                             "test",
                             first,
                             "--seeds",
                             "3",
                             "--called",
                             "bazel run //:x_sim --"};
  const auto answer =
      parser.Parse(std::size(arguments), const_cast<char**>(arguments));
  const int code = answer.ok() ? command->Run() : 99;
  std::fflush(stdout);
  _exit(code);
}

TEST(TestCommandDeathTest, NamesTheSeedAtWhichItsTimeWasOver) {
  EXPECT_EXIT(RunTest("--first=4"), ::testing::ExitedWithCode(128 + SIGTERM),
              "STOPPED at seed 4.*\n  bazel run //:x_sim -- run --seed 4");
}

TEST(TestCommandDeathTest, EndsASeedThatNeverEndsBeforeBazelDoes) {
  setenv("TEST_TIMEOUT", "2", /*replace=*/1);
  setenv("TEST_UNDECLARED_OUTPUTS_DIR", ::testing::TempDir().c_str(),
         /*replace=*/1);
  EXPECT_EXIT(RunTest("--first=1"), ::testing::ExitedWithCode(kCrash),
              "FAILED seed 3: crash.*\n  took more CPU time than a run may");
  EXPECT_EQ(access((::testing::TempDir() + "/3.scenario").c_str(), R_OK), 0);
}

TEST(TestCommandDeathTest, FailsWhereRunsOfOneSeedDiffer) {
  EXPECT_EXIT(RunTest("--first=0"), ::testing::ExitedWithCode(kOk), "0 failed");
  EXPECT_EXIT(RunTest("--first=10"), ::testing::ExitedWithCode(kSafety),
              "FAILED: two runs of one seed differ");
}

}  // namespace
}  // namespace jaco::sim
