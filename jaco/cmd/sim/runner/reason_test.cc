#include "jaco/cmd/sim/runner/reason.h"

#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

TEST(ReasonTest, AnExceptionIsNamedWithItsMessage) {
  EXPECT_EQ(CrashReasonIn("hello\n"
                          "terminate called after throwing an instance of "
                          "'std::runtime_error'\n"
                          "  what():  no such account\n"),
            "terminate called after throwing an instance of "
            "'std::runtime_error': no such account");
}

TEST(ReasonTest, AFailedCheckIsNamedWithoutItsTime) {
  EXPECT_EQ(
      CrashReasonIn("F1223 12:00:00.123456   71 bank.cc:12] Check failed: "
                    "balance == 4 (3 vs. 4)\n"
                    "*** Check failure stack trace: ***\n"),
      "bank.cc:12] Check failed: balance == 4 (3 vs. 4)");
  EXPECT_EQ(CrashReasonIn("a.cc:7: check failed: a == b\n"),
            "a.cc:7: check failed: a == b");
  EXPECT_EQ(CrashReasonIn("free(): invalid pointer\n"),
            "free(): invalid pointer");
}

TEST(ReasonTest, UsesLastOutputLine) {
  EXPECT_EQ(
      CrashReasonIn("Assertion one is noted\nAssertion `b' failed.\nbye\n"),
      "Assertion `b' failed.");
  EXPECT_EQ(CrashReasonIn("nothing to see\n"), "");
}

TEST(ReasonTest, ASanitizerComplainsFirst) {
  const char* const overflow =
      "bank.cc:12:5: runtime error: signed integer overflow";
  EXPECT_EQ(SanitizerReportIn(std::string("a\n") + overflow + "\nb\n"),
            overflow);
  EXPECT_EQ(CrashReasonIn(std::string(overflow) + "\nAssertion `b' failed.\n"),
            overflow);
  EXPECT_EQ(SanitizerReportIn("script: runtime error: no such word\n"), "");
}

TEST(ReasonTest, ASanitizersReportIsNamedByItsPlace) {
  EXPECT_EQ(
      SanitizerReportIn(
          "==7==ERROR: AddressSanitizer: heap-use-after-free on 0x6\n"
          "    #1 0x55 in main bank.cc:9\n"
          "SUMMARY: AddressSanitizer: heap-use-after-free bank.cc:50 "
          "in Bank::Apply()\n"),
      "AddressSanitizer: heap-use-after-free bank.cc:50 in Bank::Apply()");
  EXPECT_EQ(
      SanitizerReportIn("==7==ERROR: LeakSanitizer: detected memory leaks\n\n"
                        "Direct leak of 8 byte(s) in 1 object(s)\n"
                        "    #0 0x7f in operator new (/lib/libasan.so)\n"
                        "    #1 0x55 in Bank::Apply() (/tmp/bank+0x41)\n"
                        "SUMMARY: AddressSanitizer: 8 byte(s) leaked in 1 "
                        "allocation(s).\n"),
      "LeakSanitizer: detected memory leaks in Bank::Apply()");
}

}  // namespace
}  // namespace jaco::sim
