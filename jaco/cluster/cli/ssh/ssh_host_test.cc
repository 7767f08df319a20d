#include "jaco/cluster/cli/ssh/ssh_host.h"

#include <string>

#include "gtest/gtest.h"
#include "jaco/env/posix/program/run_program.h"

namespace jaco::cmd {
namespace {

TEST(SshDestinationTest, APortNeedsAUri) {
  for (const char* same : {"web", "admin@10.0.0.5", "a.b@corp@web-1.example",
                           "root@2001:db8::1", "ssh://admin@web:2222"}) {
    EXPECT_EQ(ParseSshDestination(same).value_or(""), same);
  }
  EXPECT_EQ(*ParseSshDestination("admin@web:2222"), "ssh://admin@web:2222");
  EXPECT_EQ(*ParseSshDestination("a@[::1]:22"), "ssh://a@[::1]:22");
  EXPECT_EQ(*ParseSshDestination("[::1]"), "ssh://[::1]");
}

TEST(SshDestinationTest, OnlyNamesAreAccepted) {
  for (const char* text :
       {"", "@web", "admin@", "-v", "admin@-v", "ssh://-v", "-l@web", "a b",
        "web;ls", "$(ls)", "`ls`@web", "web\nls", "%h", "[::1] x", "[a;b]"}) {
    EXPECT_FALSE(ParseSshDestination(text).ok()) << text;
  }
}

TEST(QuoteForShellTest, TheShellReadsTheSameText) {
  for (const std::string text :
       {"", "plain", "it's", "'", "a\\'b\n\"$HOME\" `echo x` $(echo y) *;"}) {
    const auto result = env::RunProgram(
        {.path = "/bin/sh",
         .arguments = {"sh", "-c",
                       "x=" + QuoteForShell(text) + "; printf %s \"$x\""}});
    ASSERT_TRUE(result.ok());
    EXPECT_EQ(result->output, text);
  }
}

}  // namespace
}  // namespace jaco::cmd
