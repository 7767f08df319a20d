#include "jaco/cmd/sim/runner/verdict.h"

#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

std::string Cause(Outcome outcome, const char* invariant, const char* detail) {
  SeedReport report;
  report.outcome = outcome;
  report.invariant = invariant;
  report.detail = detail;
  return CauseOf(report);
}

TEST(VerdictTest, ARunThatPassedHasNoCause) {
  EXPECT_EQ(CauseOf(SeedReport()), "");
}

TEST(VerdictTest, ACheckerIsACause) {
  EXPECT_EQ(Cause(Outcome::kSafety, "lease", "node 1 held it"),
            Cause(Outcome::kSafety, "lease", "others say otherwise"));
}

TEST(VerdictTest, InvariantsOfTheCoreAreManyCauses) {
  const auto cause = [](const char* detail) {
    return Cause(Outcome::kSafety, "core_invariants", detail);
  };
  EXPECT_EQ(cause("server 2: applied is beyond commit (17 > 3)"),
            "core_invariants: server #: applied is beyond commit");
  EXPECT_EQ(cause("voters 1 2 3 differ; 7"), cause("voters 2, 12 differ"));
  EXPECT_NE(cause("a match index decreased"), cause("a vote was changed"));
}

TEST(VerdictTest, PayloadsOfAStatusMakeNoCause) {
  const auto cause = [](const char* detail) {
    return Cause(Outcome::kSafety, "server_failed", detail);
  };
  EXPECT_EQ(cause("node 1: no log [jaco/damage=''] [jaco/place='x']"),
            cause("node 2: no log [jaco/place='y'] [jaco/damage='']"));
}

TEST(VerdictTest, AFailedCheckIsACauseWhateverItsValues) {
  const auto cause = [](const char* detail) {
    return Cause(Outcome::kCrash, "crash", detail);
  };
  EXPECT_EQ(cause("a.cc:12: check failed: a == b(c): node x"),
            "crash: a.cc:#: check failed: a == b(c)");
  EXPECT_NE(cause("a.cc:12: check failed: a"),
            cause("a.cc:12: check failed: b"));
  EXPECT_EQ(
      cause("==7==ERROR: AddressSanitizer: heap-use-after-free on 0x6f2a"),
      cause("==81==ERROR: AddressSanitizer: heap-use-after-free on 0x7"));
}

TEST(VerdictTest, CauseIgnoresVaryingDetails) {
  const auto cause = [](const char* detail) {
    return Cause(Outcome::kCrash, "crash", detail);
  };
  EXPECT_EQ(cause("a.cc:12] Check failed: sum == all (3 vs. 4)"),
            cause("a.cc:12] Check failed: sum == all (-7 vs. x)"));
  EXPECT_EQ(cause("T: has -3 at 0x7f30"), cause("T: has 4.25 at 0x1"));
  EXPECT_EQ(cause("T: entry 7f30a9c1 is gone"),
            cause("T: entry 00aa11ff22ee is gone"));
  EXPECT_NE(cause("T: no such account"), cause("T: no such client"));
  EXPECT_NE(cause("T: defaced"), cause("T: effaced"));
}

// When shrinking removes the operation that hung, the next operation hangs
// instead. Both failures must therefore have the same cause.
TEST(VerdictTest, CallsThatAreNotAnsweredAreOneCause) {
  const auto cause = [](const char* detail) {
    return Cause(Outcome::kLiveness, "liveness", detail);
  };
  EXPECT_EQ(cause("not in time: every operation ends; client 3 waits"),
            cause("not in time: a new token is issued; "));
  EXPECT_NE(cause("not in time: every operation ends; client 3 waits"),
            cause("not in time: leadership is stable; "));
}

TEST(VerdictTest, AReportGoesThroughAPipe) {
  SeedReport report;
  report.seed = 7;
  report.outcome = Outcome::kSafety;
  report.invariant = "lease";
  report.detail = "a\tb";
  report.events = 12;
  const std::string line = Encode(report);
  ASSERT_EQ(line.back(), '\n');
  const SeedReport read =
      DecodeReport(absl::string_view(line).substr(0, line.size() - 1));
  EXPECT_EQ(Encode(read), line);
}

}  // namespace
}  // namespace jaco::sim
