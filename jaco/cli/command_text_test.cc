#include "jaco/cli/command_text.h"

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

TEST(CommandTextTest, EscapesOnlyUnprintableBytes) {
  EXPECT_EQ(ShowBytes("{\"a\": 'b'}\n"), "{\"a\": 'b'}\\n");
  EXPECT_EQ(ShowBytes("東京\t"), "東京\\t");
  EXPECT_EQ(ShowBytes("ö\xff"), "ö\\xff");
  EXPECT_EQ(ShowBytes("\x1b[2J\x7f"), "\\x1b[2J\\x7f");
  EXPECT_EQ(ShowBytes("\xc2\x9b"), "\\xc2\\x9b") << "it may begin a command";
  EXPECT_EQ(ShowBytes("\xe6\x9d"), "\\xe6\\x9d") << "a character that is cut";
}

TEST(CommandTextTest, NoTwoTextsLookTheSame) {
  EXPECT_EQ(ShowBytes("a\tb"), "a\\tb");
  EXPECT_EQ(ShowBytes("a\\tb"), "a\\\\tb");
  const std::string bytes(
      "\x01"
      "a\\\0"
      "7\xffz",
      7);
  std::string back;
  ASSERT_TRUE(absl::CUnescape(ShowBytes(bytes), &back));
  EXPECT_EQ(back, bytes);
}

TEST(CommandTextTest, LinesStayLines) {
  EXPECT_EQ(ShowText("C:\\x\n\tö\x01"), "C:\\x\n\tö\\x01");
}

TEST(CommandTextTest, ColumnsAreThoseOfTheTerminal) {
  EXPECT_EQ(ColumnsOf("ключ"), 4u);
  EXPECT_EQ(ColumnsOf("東京"), 4u);
  EXPECT_EQ(ColumnsOf("o\xcc\x88"), 1u) << "o and its dots";
  EXPECT_EQ(PadTo(5, "ö"), "ö    ");
  EXPECT_EQ(PadTo(1, "ab"), "ab");
}

}  // namespace
}  // namespace jaco::cmd
