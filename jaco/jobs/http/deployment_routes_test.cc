#include <string>

#include "jaco/app/testing/route_fixture.h"
#include "jaco/base/error.h"

namespace jaco::jobs::http {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class DeploymentRoutesTest : public net::JobRoutesTest {
 protected:
  DeploymentRoutesTest() {
    PutRow(Deployment(), "id: '" + id_ + R"(' job_id: 'web' version_index: 10
        version_number: 3 description: 'Deployment is running'
        groups { name: 'g' desired_total: 2 desired_canaries: 1 placed: 1 progress_unix_ms: 1000
                 update { progress_deadline_ns: 2000000000 auto_revert: true } })");
    jobs_.AddAllocation("canary");
    ChangeAllocation("canary", "canary: true deployment_id: '" + id_ + "'");
  }

  // Sends a request and returns the part of the resulting command after the ID.
  std::string Steered(const std::string& verb, const std::string& body) {
    const std::string asked = Asked("/v1/deployment/" + verb + "/" + id_, body);
    const size_t at = asked.find(id_ + "\" ");
    return at == asked.npos ? asked : asked.substr(at + id_.size() + 2);
  }

  const std::string id_ = "44444444-4444-4444-8444-444444444444";
};

TEST_F(DeploymentRoutesTest, ADeploymentShowsItsDeadlineAndLiveCanaries) {
  const net::Got got = Get("/v1/deployment/" + id_ + "?index=5");
  EXPECT_EQ(jobs_.waits.back().topic,
            (JobTopic{JobTopic::Kind::kDeployment, id_}));
  EXPECT_EQ(got.At("/Status"), R"("running")");
  EXPECT_EQ(got.At("/JobVersion"), "3");
  EXPECT_EQ(
      got.At("/TaskGroups/g"),
      R"({"AutoRevert":true,"AutoPromote":false,"ProgressDeadline":2000000000,)"
      R"("RequireProgressBy":"1970-01-01T00:00:03Z","Promoted":false,)"
      R"("PlacedCanaries":["canary"],"DesiredCanaries":1,"DesiredTotal":2,)"
      R"("PlacedAllocs":1,"HealthyAllocs":0,"UnhealthyAllocs":0})");
  ChangeAllocation("canary", "status: CLIENT_STATUS_FAILED");
  EXPECT_EQ(Get("/v1/deployments").At("/0/TaskGroups/g/PlacedCanaries"),
            "null");
  EXPECT_THAT(Get("/v1/deployment/allocations/" + id_).Ids(),
              ElementsAre("canary"));
  EXPECT_EQ(Put("/v1/search", R"({"Prefix":"44","Context":"deployment"})")
                .At("/Matches/deployment/0"),
            "\"" + id_ + "\"");
  EXPECT_EQ(Get("/v1/deployment/x").Said(), "404 deployment not found");
}

TEST_F(DeploymentRoutesTest, AJobShowsItsOwnDeploymentsTheNewestFirst) {
  jobs_.AddJob("web", 20);
  EXPECT_EQ(Get("/v1/job/web/deployment").Said(), "200 null");
  EXPECT_EQ(Get("/v1/job/web/deployments").Said(), "200 []");
  PutRow(Deployment(), "id: 'new' job_id: 'web' version_index: 20");
  EXPECT_EQ(Get("/v1/job/web/deployment").At("/ID"), R"("new")");
  EXPECT_THAT(Get("/v1/job/web/deployments?all=true").Ids(),
              ElementsAre("new", id_));
}

TEST_F(DeploymentRoutesTest, WithinADeploymentOnlyTheVerdictCounts) {
  const auto health = [this](const std::string& id, const std::string& text) {
    ChangeAllocation(id, text);
    return Get("/v1/allocation/" + id).At("/DeploymentStatus/Healthy");
  };
  EXPECT_EQ(health("canary", "healthy: true"), "null");
  EXPECT_EQ(health("canary", "verdict: VERDICT_UNHEALTHY"), "false");
  EXPECT_EQ(health("canary", "verdict: VERDICT_HEALTHY"), "true");
  EXPECT_EQ(health(allocation_, ""), "absent");
  EXPECT_EQ(health(allocation_, "healthy: true"), "true");
  EXPECT_EQ(Get("/v1/allocation/canary").At("/DeploymentStatus/Canary"),
            "true");
}

TEST_F(DeploymentRoutesTest, ChangesDeployments) {
  EXPECT_EQ(Steered("fail", ""), "fail: true }");
  EXPECT_EQ(Steered("pause", R"({"Pause":true})"), "pause: true }");
  EXPECT_EQ(Steered("pause", R"({"Pause":false})"), "pause: false }");
  EXPECT_EQ(Steered("promote", R"({"All":true,"Groups":null})"),
            "promote { } }");
  EXPECT_EQ(Steered("promote", R"({"Groups":["g"]})"),
            R"(promote { groups: "g" } })");
  EXPECT_EQ(
      Steered(
          "allocation-health",
          R"({"HealthyAllocationIDs":["a"],"UnhealthyAllocationIDs":["b"]})"),
      R"(verdicts { healthy: "a" unhealthy: "b" } })");
  EXPECT_EQ(Put("/v1/deployment/fail/" + id_).At("/RevertedJobVersion"),
            "null");
  jobs_.outcome.set_reverted_to(0);
  EXPECT_EQ(Put("/v1/deployment/fail/" + id_).At("/RevertedJobVersion"), "0");
}

TEST_F(DeploymentRoutesTest, RejectsInvalidDeploymentChanges) {
  EXPECT_EQ(Steered("promote", "{}"), "400 All or Groups must be specified");
  EXPECT_THAT(Steered("promote", R"({"Groups":[1]})"),
              HasSubstr("made of strings"));
  EXPECT_THAT(Steered("allocation-health", "{}"),
              HasSubstr("400 must specify"));
  EXPECT_EQ(Steered("fail", R"({"DeploymentID":"x"})"),
            "400 Deployment ID does not match");
  EXPECT_EQ(Asked("/v1/deployment/fail/%FF"), "404 deployment not found");
  jobs_.failure = MakeError(ErrorCode::kValidationFailed, "it has ended");
  EXPECT_EQ(Put("/v1/deployment/fail/" + id_).Said(), "500 it has ended");
  EXPECT_EQ(Ask({"PUT", "/v1/deployment/fail/" + id_, "", true}).status, 400);
}

}  // namespace
}  // namespace jaco::jobs::http
