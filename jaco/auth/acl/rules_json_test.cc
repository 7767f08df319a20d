#include "jaco/auth/acl/rules_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace jaco::net {
namespace {

using ::testing::HasSubstr;

// Returns the parsed rules as text, or the error.
std::string Read(const std::string& source) {
  fsm::Policy policy;
  policy.set_source(source);
  const absl::Status status = ReadPolicyRules(&policy);
  policy.clear_source();
  return status.ok() ? policy.ShortDebugString()
                     : std::string(status.message());
}

TEST(RulesJsonTest, HclAndJsonMeanTheSameHoweverTheyWereSaved) {
  const std::string meaning =
      R"(rules { granted: 23 of_namespace: true variables { glob: "a/*" uses: 3 } } rules { denied: 192 })";
  EXPECT_EQ(Read("\xef\xbb\xbfnamespace \"default\" {\r\n policy = "
                 "\"read\"\r\n capabilities = [\"read-logs\"]\r\n"
                 " variables {\r\n path \"a/*\" { capabilities = [\"read\"] "
                 "}\r\n}\r\n}\r\nnode { policy = \"deny\" }"),
            meaning);
  EXPECT_EQ(
      Read(
          R"({"namespace": {"default": {"policy": "read", "capabilities": ["read-logs"],
                    "variables": {"path": {"a/*": {"capabilities": ["read"]}}}}}, "node": {"policy": "deny"}})"),
      meaning);
}

TEST(RulesJsonTest, UnsupportedCapabilitiesGrantNothing) {
  EXPECT_EQ(Read("namespace \"other\" { policy = \"write\" }\nquota { policy = "
                 "\"read\" }"),
            "");
  EXPECT_EQ(
      Read(
          R"(namespace "def*" { capabilities = ["alloc-exec", "gc-allocation"] })"),
      "rules { of_namespace: true distance: 9 }");
}

TEST(RulesJsonTest, MistakesAreNamedWithTheirLine) {
  EXPECT_THAT(Read("\nnamespace \"default\" { policy = \"wirte\" }"),
              HasSubstr("rules:2: \"wirte\" is not known here"));
  EXPECT_THAT(Read("nodes { policy = \"read\" }"),
              HasSubstr("did you mean \"node\""));
  EXPECT_THAT(Read("node = \"read\""), HasSubstr("must be a block"));
  EXPECT_THAT(Read(""), HasSubstr("no rules"));
}

}  // namespace
}  // namespace jaco::net
