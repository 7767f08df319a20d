#include "jaco/cmd/sim/runner/crash_reporter.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <string>

#include "jaco/cmd/sim/command.h"

namespace jaco::sim {
namespace {

TEST(LastWordsDeathTest, NameTheWholeCommand) {
  const auto crash = [] {
    const CrashReporter words("run --set " + std::string(5000, 'x') +
                              " --walk");
    std::abort();
  };
  EXPECT_EXIT(crash(), ::testing::ExitedWithCode(kCrash),
              "FAILED: crash at event 0, 0.000 s\n  run --set x*x --walk\n");
}

TEST(LastWordsDeathTest, AWorldThatEndsTheProgramHasNotPassed) {
  const auto leave = [] {
    const CrashReporter words("again");
    std::exit(0);
  };
  EXPECT_EXIT(leave(), ::testing::ExitedWithCode(kCrash), "exit.. was called");
}

TEST(LastWordsDeathTest, AreNotPrintedAfterTheRun) {
  const auto leave = [] {
    { const CrashReporter words("again"); }
    std::exit(0);
  };
  EXPECT_EXIT(leave(), ::testing::ExitedWithCode(0), "^$");
}

TEST(LastWordsDeathTest, ArePrintedWhenRunIsStopped) {
  const auto stop = [] {
    const CrashReporter words("again");
    raise(SIGTERM);
  };
  EXPECT_EXIT(stop(), ::testing::KilledBySignal(SIGTERM), "STOPPED at event 0");
}

}  // namespace
}  // namespace jaco::sim
