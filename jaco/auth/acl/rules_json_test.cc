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
      R"(rules { denied: 192 } namespaces { glob: "default" granted: 134217751 variables { glob: "a/*" uses: 3 } })";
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

TEST(RulesJsonTest, AcceptsTheLayoutOfHcl1) {
  for (const char* rules :
       {R"(namespace "a" { policy = "read" capabilities = ["read-logs"] })",
        R"(namespace "a" { "policy" = "read", capabilities = ["read-logs"], })",
        "namespace a\n{\npolicy = \"read\",\ncapabilities = "
        "[\"read-logs\"]\n}"}) {
    EXPECT_EQ(Read(rules), R"(namespaces { glob: "a" granted: 134217751 })")
        << rules;
  }
}

TEST(RulesJsonTest, UnsupportedCapabilitiesGrantNothing) {
  EXPECT_EQ(Read(R"(quota { policy = "read" })"), "");
  EXPECT_EQ(
      Read(
          R"(namespace "def*" { capabilities = ["csi-read-volume", "pause-allocation"] })"),
      R"(namespaces { glob: "def*" })");
}

TEST(RulesJsonTest, ReadsHostVolumeBlocks) {
  EXPECT_EQ(Read(R"(host_volume "db-*" { policy = "write" })"),
            R"(host_volumes { glob: "db-*" uses: 6 })");
}

TEST(RulesJsonTest, MistakesAreNamedWithTheirLine) {
  EXPECT_THAT(Read("\nnamespace \"default\" { policy = \"wirte\" }"),
              HasSubstr("rules:2: \"wirte\" is not known here"));
  EXPECT_THAT(Read("nodes { policy = \"read\" }"),
              HasSubstr("did you mean \"node\""));
  EXPECT_THAT(Read(R"(namespace "a" { capabilities = ["logs"] })"),
              HasSubstr("read-logs, "));
  EXPECT_THAT(Read("node = \"read\""), HasSubstr("must be a block"));
  EXPECT_THAT(Read("namespace \"a\" {\njob \"b\" { policy = \"deny\" }\n}"),
              HasSubstr("rules:2: a job block can only add"));
  EXPECT_THAT(Read("{\"node\": {},\n}"), HasSubstr("trailing comma"));
  EXPECT_THAT(Read("{ // why\n}"), HasSubstr("does not allow comments"));
  EXPECT_THAT(Read(""), HasSubstr("no rules"));
}

}  // namespace
}  // namespace jaco::net
