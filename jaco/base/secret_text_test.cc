#include "jaco/base/secret_text.h"

#include <string>

#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

std::string Utf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (const char c : ascii) bytes += std::string(1, c) + '\0';
  return bytes;
}

TEST(SecretTextTest, OneSecretHoweverItIsSaved) {
  for (const std::string& bytes :
       {std::string("a secret"), std::string("a secret\n"),
        std::string("a secret\r\n"),
        std::string("\xef\xbb\xbf"
                    "a secret\r\n"),
        Utf16("a secret\r\n"),
        std::string("\u200b\u00a0"
                    "a secret\u00a0\n"),
        std::string("\n a secret \n\n")}) {
    EXPECT_EQ(*CleanSecret(bytes), "a secret");
  }
  EXPECT_EQ(*CleanSecret("u\u0308ber\n"), "\u00fcber");
  EXPECT_EQ(*CleanSecret("a\u00a0secret"), "a secret");
  EXPECT_EQ(*CleanSecret(" \n"), "");
  EXPECT_EQ(*ReadText(" a \n"), " a \n");
  EXPECT_FALSE(CleanSecret("\xfc"
                           "ber")
                   .ok());
}

}  // namespace
}  // namespace jaco::cmd
