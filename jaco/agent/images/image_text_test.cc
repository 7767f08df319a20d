#include "jaco/agent/images/image_text.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

std::string Parts(absl::string_view text) {
  const auto name = ParseImageName(text);
  if (!name.ok()) return "refused";
  return absl::StrCat(name->transport, " ", name->path, name->registry, " ",
                      name->reference, name->is_latest ? " latest" : "");
}

std::string Ids(absl::string_view name) {
  const auto account =
      FindAccount(name, "app:x:7:8::/:/bin/sh\r\nodd:x:4294967295:1\n",
                  "mail:x:9:other,app\r\nstaff:x:50:\n");
  if (!account.ok()) return "refused";
  return absl::StrCat(account->uid, ":", account->gid, ":",
                      absl::StrJoin(account->groups, ","));
}

TEST(ImageTextTest, NamesAreOfRegistriesOrOfFiles) {
  EXPECT_EQ(Parts("nginx:1.27"), "docker docker.io nginx:1.27");
  EXPECT_EQ(Parts("a/b"), "docker docker.io a/b latest");
  EXPECT_EQ(Parts("docker://Host:5000/x"),
            "docker host:5000 Host:5000/x latest");
  EXPECT_EQ(Parts("https://a.b/x:1"), "docker a.b a.b/x:1");
  EXPECT_EQ(Parts("a.b/x:1@sha256:0f"), "docker a.b a.b/x@sha256:0f");
  EXPECT_EQ(Parts("docker-archive:a b.tar:x:1"), "docker-archive a b.tar x:1");
  for (const char* text : {"", "dir:/etc", "oci:", "-x", "a b", "http://a/b"}) {
    EXPECT_EQ(Parts(text), "refused") << text;
  }
}

TEST(ImageTextTest, AConfigurationMayLeaveAllOut) {
  const auto config =
      ParseImageConfig(R"({"config":{"Cmd":["a"],"Env":null,"User":"u"}})");
  ASSERT_TRUE(config.ok());
  EXPECT_THAT(config->cmd, testing::ElementsAre("a"));
  EXPECT_EQ(config->user, "u");
  EXPECT_TRUE(ParseImageConfig("{}").ok());
  EXPECT_FALSE(ParseImageConfig(R"({"config":{"Cmd":"a"}})").ok());
}

TEST(ImageTextTest, HealthChecksBecomeCommands) {
  const auto command = [](const char* test, const char* shell = "null") {
    const auto config = ParseImageConfig(
        absl::StrCat(R"({"config":{"Shell":)", shell,
                     R"(,"Healthcheck":{"Test":)", test, "}}}"));
    return absl::StrJoin(config.value().health_check, "|");
  };
  EXPECT_EQ(command(R"(["CMD","a","b"])"), "a|b");
  EXPECT_EQ(command(R"(["CMD-SHELL","a b"])"), "/bin/sh|-c|a b");
  EXPECT_EQ(command(R"(["CMD-SHELL","a"])", R"(["bash","-c"])"), "bash|-c|a");
  for (const char* test : {R"(["NONE"])", R"(["a","b"])", "[]", "1"}) {
    EXPECT_EQ(command(test), "") << test;
  }
}

TEST(ImageTextTest, UsersAreNamesOrNumbers) {
  EXPECT_EQ(Ids("app"), "7:8:9");
  EXPECT_EQ(Ids("7:staff"), "7:50:");
  EXPECT_EQ(Ids("1001"), "1001:0:");
  EXPECT_EQ(Ids("root"), "0:0:");
  for (const char* name : {"odd", "-1", "none", "app:none"}) {
    EXPECT_EQ(Ids(name), "refused") << name;
  }
}

}  // namespace
}  // namespace jaco::agent
