#include "jaco/base/unicode.h"

#include <string>

#include "gtest/gtest.h"

namespace jaco {
namespace {

std::string Bytes(std::initializer_list<int> bytes) {
  std::string text;
  for (const int byte : bytes) text.push_back(static_cast<char>(byte));
  return text;
}

TEST(UnicodeTest, TheSameTextInEveryEncoding) {
  const std::string text = "pä\U0001f511";
  EXPECT_EQ(*DecodeText(text), text);
  EXPECT_EQ(*DecodeText("\xef\xbb\xbf" + text), text);
  EXPECT_EQ(
      *DecodeText(Bytes({0xff, 0xfe, 'p', 0, 0xe4, 0, 0x3d, 0xd8, 0x11, 0xdd})),
      text);
  EXPECT_EQ(
      *DecodeText(Bytes({0xfe, 0xff, 0, 'p', 0, 0xe4, 0xd8, 0x3d, 0xdd, 0x11})),
      text);
  EXPECT_EQ(*DecodeText(Bytes({'a', 0, 'b', 0})), "ab");
  EXPECT_EQ(*DecodeText(Bytes({0, 'a', 0, 'b'})), "ab");
  EXPECT_EQ(*DecodeText(""), "");
}

TEST(UnicodeTest, ReportsInvalidEncoding) {
  for (const std::string& bad :
       {Bytes({'p', 0xe4}), Bytes({0xc0, 0x80}), Bytes({0xed, 0xa0, 0x80}),
        Bytes({0xf4, 0x90, 0x80, 0x80}), Bytes({0xe2, 0x82}), Bytes({0x80}),
        Bytes({0xff, 0xfe, 'p'}), Bytes({0xff, 0xfe, 0x3d, 0xd8}),
        Bytes({0xff, 0xfe, 0x11, 0xdd}), Bytes({0xff})}) {
    EXPECT_EQ(DecodeText(bad).status().message(),
              "the text is neither UTF-8 nor UTF-16: save it as UTF-8");
  }
  EXPECT_EQ(DecodeText(std::string("a\0bc", 4)).status().message(),
            "there is a zero byte in the text");
}

TEST(UnicodeTest, NormalizesEquivalentText) {
  EXPECT_EQ(ComposeText("a\u0308"), "\u00e4");
  EXPECT_EQ(ComposeText("\u00e4"), "\u00e4");
  // Two marks compose in either order. A mark without a composed form is kept.
  EXPECT_EQ(ComposeText("o\u0323\u0302"), "\u1ed9");
  EXPECT_EQ(ComposeText("o\u0302\u0323"), "\u1ed9");
  EXPECT_EQ(ComposeText("q\u0307\u0323"), "q\u0323\u0307");
  EXPECT_EQ(ComposeText("\u1112\u1161\u11ab\u1100\u1173\u11af"),
            "\ud55c\uae00");
  // The ohm sign becomes an omega. Composition exclusions stay decomposed.
  EXPECT_EQ(ComposeText("\u2126"), "\u03a9");
  EXPECT_EQ(ComposeText("\u0958"), "\u0915\u093c");
  EXPECT_EQ(ComposeText("plain"), "plain");
  EXPECT_EQ(ComposeText("\xff"), "\xff");
}

TEST(UnicodeTest, CountsCharacters) {
  EXPECT_EQ(CountCharacters(""), 0u);
  EXPECT_EQ(CountCharacters("p\u00e4\U0001f511"), 3u);
}

}  // namespace
}  // namespace jaco
