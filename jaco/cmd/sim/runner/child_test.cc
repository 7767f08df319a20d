#include "jaco/cmd/sim/runner/child.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <stdexcept>

#include "jaco/base/check.h"
#include "jaco/cmd/sim/runner/verdict.h"
#include "jaco/sim/trace.h"

static bool leaks = false;

// A fake of the LeakSanitizer function.
// NOLINTNEXTLINE(bugprone-reserved-identifier): the sanitizer's name.
extern "C" __attribute__((weak)) int __lsan_do_recoverable_leak_check() {
  if (leaks) std::fputs("==7==ERROR: LeakSanitizer: detected leaks\n", stderr);
  return leaks ? 1 : 0;
}

namespace jaco::sim {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

// Runs `work` in a child that then reports success, and returns how it ended.
SeedReport EndOf(const std::function<void()>& work) {
  Child child;
  child.Start([&work](int fd) {
    Child::LimitRun(/*seconds=*/10);
    work();
    Child::Write(fd, "well");
  });
  char said[8];
  const ssize_t size = read(child.fd(), said, sizeof(said));
  SeedReport report;
  if (size <= 0) child.Reap(report);
  return report;
}

TEST(ChildTest, ReportsTimeOfCrash) {
  const SeedReport report = EndOf([] {
    Trace trace(nullptr);
    trace.Begin(Instant() + Seconds(1), {EventKind::kTimer, 2});
    trace.Begin(Instant() + Seconds(3), {EventKind::kFrame, 4});
    JACO_CHECK(trace.events() == 1);
  });
  EXPECT_EQ(report.outcome, Outcome::kCrash);
  EXPECT_EQ(report.events, 2u);
  EXPECT_EQ(report.simulated_ns, Seconds(3).nanoseconds());
  EXPECT_EQ(report.label.node, 4);
  EXPECT_THAT(report.detail, EndsWith("check failed: trace.events() == 1"));
}

TEST(ChildTest, ExceptionsDifferByWhatTheySay) {
  const auto cause = [](const char* what) {
    return CauseOf(EndOf([what] { throw std::runtime_error(what); }));
  };
  EXPECT_THAT(cause("no such account"), HasSubstr("no such account"));
  EXPECT_NE(cause("no such account"), cause("no such client"));
}

TEST(ChildTest, ASanitizersComplaintIsAFailure) {
  const char* const complaint = "a.cc:7:5: runtime error: division by zero";
  const SeedReport report =
      EndOf([complaint] { std::fprintf(stderr, "%s\n", complaint); });
  EXPECT_EQ(report.outcome, Outcome::kCrash);
  EXPECT_EQ(report.detail, complaint);
}

TEST(ChildTest, ALeakIsAFailure) {
  const SeedReport report = EndOf([] {
    leaks = true;
    // clang links the real function in place of the fake, so really leak too.
    // A register may still point to the last block.
    for (int i = 0; i < 10; ++i) {
      [[maybe_unused]] char* volatile lost = new char[64];
    }
  });
  EXPECT_THAT(report.detail, HasSubstr("LeakSanitizer"));
}

TEST(ChildTest, DiscardsOutputOfSubject) {
  ::testing::internal::CaptureStdout();
  const SeedReport report = EndOf([] {
    std::puts("hello");
    std::fflush(stdout);
  });
  EXPECT_EQ(::testing::internal::GetCapturedStdout(), "");
  EXPECT_EQ(report.outcome, Outcome::kPassed);
  EXPECT_EQ(EndOf([] { std::exit(0); }).detail, "exit code 0");
}

TEST(ChildDeathTest, RunsWithoutStandardStreams) {
  const auto run = [] {
    for (const int stream : {0, 1, 2}) close(stream);
    _exit(EndOf([] {}).outcome == Outcome::kPassed ? 0 : 7);
  };
  EXPECT_EXIT(run(), ::testing::ExitedWithCode(0), "");
}

TEST(ChildDeathTest, SaysThatThereAreTooFewFiles) {
  const auto run = [] {
    const int next = open("/dev/null", O_RDONLY);
    const rlimit limit{static_cast<rlim_t>(next) + 2,
                       static_cast<rlim_t>(next) + 2};
    setrlimit(RLIMIT_NOFILE, &limit);
    EndOf([] {});
  };
  EXPECT_EXIT(run(), ::testing::ExitedWithCode(1), "too few file descriptors");
}

}  // namespace
}  // namespace jaco::sim
