#include "jaco/jobs/exec/exec_messages.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace jaco::jobs {
namespace {

TEST(ExecMessagesTest, EncodesInputInTheFormatThatOlderSupervisorsRead) {
  const auto frames = DecodeExecInput(
      R"({"stdin":{"data":"/w==","close":true},"tty_size":{"height":2,"width":3}})");
  ASSERT_TRUE(frames.ok());
  std::string bytes;
  for (const ExecFrame& frame : *frames)
    bytes += EncodeExecFrame(frame.kind, frame.data);
  EXPECT_EQ(absl::BytesToHexString(bytes), "7700000332203330000001ff63000000");
}

TEST(ExecMessagesTest, RejectsMalformedInput) {
  for (const char* text :
       {"[", R"({"stdin":1})", R"({"stdin":{"data":"!"}})",
        R"({"tty_size":{"height":-1}})", R"({"tty_size":{"width":65536}})"}) {
    EXPECT_FALSE(DecodeExecInput(text).ok()) << text;
  }
  for (const char* text :
       {"", "sh", "[]", "[1]", R"([""])", R"(["a\u0000"])"}) {
    EXPECT_FALSE(DecodeExecCommand(text).ok()) << text;
  }
}

TEST(ExecMessagesTest, DoesNotTrustTheFramesOfANode) {
  EXPECT_EQ(EncodeExecOutput({ExecFrame::kExit, "1,\"x\":2"}), "");
  std::string bytes = "1\xff\xff\xff";
  EXPECT_EQ(TakeExecFrame(&bytes)->kind, ExecFrame::kFailure);
}

}  // namespace
}  // namespace jaco::jobs
