#include "jaco/cmd/sim/runner/words.h"

#include <gtest/gtest.h>

namespace jaco::sim {
namespace {

TEST(WordsTest, QuotesForShell) {
  EXPECT_EQ(ShellWord("a/b-1.scenario"), "a/b-1.scenario");
  EXPECT_EQ(ShellWord("crash=500ms/2s"), "crash=500ms/2s");
  EXPECT_EQ(ShellWord(""), "''");
  EXPECT_EQ(ShellWord("a b"), "'a b'");
  EXPECT_EQ(ShellWord("caf\xc3\xa9"), "'caf\xc3\xa9'");
  EXPECT_EQ(ShellWord("it's"), "'it'\\''s'");
  EXPECT_EQ(ShellWord("$HOME/*"), "'$HOME/*'");
}

TEST(WordsTest, AWordForAShellIsOneLineOfText) {
  EXPECT_EQ(ShellWord("a\nb"), "$'a\\012b'");
  EXPECT_EQ(ShellWord("caf\xe9's \\"), "$'caf\\351\\'s \\\\'");
}

TEST(WordsTest, JsonKeepsTabsAndReplacesWhatIsNoCharacter) {
  EXPECT_EQ(JsonString("a\tb \"c\" \\"), "\"a\\u0009b \\\"c\\\" \\\\\"");
  EXPECT_EQ(JsonString("caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80"),
            "\"caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80\"");
  constexpr char kReplaced[] = "\"\xef\xbf\xbdx\"";
  EXPECT_EQ(JsonString("\xe9x"), kReplaced);
  // A truncated character and an overlong encoding.
  EXPECT_EQ(JsonString("\xe2\x82"), "\"\xef\xbf\xbd\xef\xbf\xbd\"");
  EXPECT_EQ(JsonString("\xc0\x80"), "\"\xef\xbf\xbd\xef\xbf\xbd\"");
}

}  // namespace
}  // namespace jaco::sim
