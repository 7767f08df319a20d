#include "jaco/cluster/cli/ssh/host_report.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::cmd {
namespace {

// Later lines replace earlier ones.
HostReport HealthyHostWith(const std::string& lines) {
  return HostReport(R"(
agent=active
version=2
status={"lifecycle":"member","leader":"b","node_name":"a","nodes":[{"hostname":"a","status":"ready"}]}
nodes=[{"Name":"a","Status":"ready","Version":"2"}]
autopilot={"Healthy":true}
)" + lines);
}

TEST(HostReportTest, EachPartMustBeHealthy) {
  const auto why = [](const std::string& lines) {
    return WhyClusterIsUnhealthy(HealthyHostWith(lines));
  };
  EXPECT_EQ(why(""), "");
  EXPECT_EQ(why("agent=inactive\nnodes=[]"), "");
  EXPECT_EQ(why("status="), "its jacod does not respond");
  EXPECT_EQ(why(R"(status={"lifecycle":"member"})"),
            "its server knows no leader");
  EXPECT_EQ(why(R"(status={"lifecycle":"member","leader":"b"})"),
            "its server is catching up");
  EXPECT_EQ(why("agent=failed"), "the unit jaco-agent is failed");
  EXPECT_EQ(why("version=3"), "its agent has not registered as a ready node");
  EXPECT_EQ(why(R"(autopilot={"Servers":[{"Name":"b","Healthy":false}]})"),
            "the server b is unhealthy");
  EXPECT_NE(why("autopilot="), "");
}

TEST(HostReportTest, ANodeWithoutAServerIsFoundByItsId) {
  const auto why = [](const std::string& lines) {
    return WhyClusterIsUnhealthy(
        HealthyHostWith(R"(nodes=[{"Name":"a","Status":"ready","Version":"2"},)"
                        R"({"ID":"n","Status":"ready","Version":"1"}])"
                        "\nnode_id=n\n" +
                        lines));
  };
  EXPECT_EQ(why("version=1"), "");
  EXPECT_EQ(why(""), "its agent has not registered as a ready node");
  EXPECT_EQ(why("agent=inactive"), "the unit jaco-agent is inactive");
  EXPECT_THAT(why("status="), testing::StartsWith("the host that observes"));
}

TEST(HostReportTest, WarningsAreNotBrokenParts) {
  const HostReport report(
      R"(overview={"problems":[{"severity":"warning","code":"disk"},)"
      R"({"severity":"broken","namespace":"n","job":"j","what":"down"}]})");
  EXPECT_THAT(BrokenParts(report),
              testing::ElementsAre(testing::Pair("n/j", "down")));
}

TEST(HostReportTest, AHostWithAnotherClustersStateIsNotFree) {
  const auto is_free = [](absl::string_view facts, const std::string& id) {
    return CheckHostIsFree(HostReport(facts), id).ok();
  };
  const char* const member =
      R"(status={"lifecycle":"member","cluster_id":"c"})";
  EXPECT_TRUE(is_free("status=", ""));
  EXPECT_TRUE(is_free(R"(status={"lifecycle":"uninitialized"})", "c"));
  EXPECT_TRUE(is_free(member, "c"));
  EXPECT_FALSE(is_free(member, "d"));
  EXPECT_FALSE(is_free(member, ""));
  EXPECT_FALSE(is_free("data=/var/lib/jaco", "c"));
  EXPECT_FALSE(is_free("join_setting=agent_servers", "c"));
  EXPECT_FALSE(is_free(R"(status={"lifecycle":"failed"})", "c"));
}

}  // namespace
}  // namespace jaco::cmd
