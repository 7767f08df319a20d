#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "jaco/app/testing/route_fixture.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/job_routes.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// The namespace "dev" has the job "shop". Its allocation, evaluation,
// deployment, volume and claim all have the ID kDevId.
class NamespaceRoutesTest : public net::JobRoutesTest {
 protected:
  static constexpr char kDevId[] = "dddddddd-dddd-4ddd-8ddd-dddddddddddd";

  NamespaceRoutesTest() {
    jobs_.AddJob(JobKey("dev", "shop"), 20);
    const std::string id = absl::StrCat("id: '", kDevId, "' ");
    const std::string of_job = id + R"(job_id: 'dev\037shop' )";
    const std::string on_host =
        absl::StrCat(" host_id: '", RouteJobs::kHost, "' ");
    PutRow(Namespace(), "name: 'dev'");
    PutRow(Evaluation(), of_job + "create_index: 20");
    PutRow(Deployment(), of_job + "version_index: 20");
    PutRow(Allocation(),
           of_job + on_host + "serial: 2 version_index: 20 group: 'g'");
    PutRow(VolumeClaim(), of_job + on_host);
    PutRow(Volume(), id + on_host + "name: 'shop-data' name_space: 'dev'");
  }

  void LimitTo(const char* name_space,
               uint64_t granted = ~server::kClusterWide) {
    caller_.rights = std::make_shared<server::Permissions>(server::Permissions{
        .granted = server::kReadHosts, .namespaces = {{name_space, granted}}});
  }

  // Calls every route for the rows of "dev", and returns all response bodies.
  std::string CallEveryRoute(const std::string& name_space) {
    std::string bodies;
    for (const net::Route& route : JobRoutes().routes) {
      const bool of_node = absl::StartsWith(route.path, "/v1/node/");
      const std::string path = absl::StrReplaceAll(
          route.path, {{"{id...}", "shop"},
                       {"{id}", of_node ? RouteJobs::kHost : kDevId},
                       {"{name}", "default"}});
      bodies +=
          Ask({std::string(route.method),
               absl::StrCat(
                   path, "?task=t&follow=false&namespace=", name_space,
                   absl::StrContains(path, "/logs/") ? "&type=stdout" : ""),
               R"({"All":true,"JobVersion":0,"HealthyAllocationIDs":["a"]})"})
              .body;
    }
    return bodies;
  }

  const std::string volume_ = absl::StrCat("/v1/volume/host/", kDevId);
};

TEST_F(NamespaceRoutesTest, NoRouteShowsAJobKey) {
  const std::string bodies = CallEveryRoute("dev") + CallEveryRoute("*");
  EXPECT_THAT(bodies, HasSubstr(R"("JobID":"shop")"));
  EXPECT_THAT(bodies, Not(HasSubstr("\x1f")));
  EXPECT_THAT(bodies, Not(HasSubstr("u001f")));
}

TEST_F(NamespaceRoutesTest, NoRouteReachesAnotherNamespace) {
  LimitTo("default");
  for (const char* name_space : {"", "dev", "*"}) {
    const std::string bodies = CallEveryRoute(name_space);
    EXPECT_THAT(bodies, Not(HasSubstr("shop"))) << name_space;
    EXPECT_THAT(bodies, Not(HasSubstr(kDevId))) << name_space;
  }
  EXPECT_TRUE(jobs_.agent_requests.empty());
  for (const Command& command : jobs_.commands) {
    EXPECT_THAT(command.ShortDebugString(),
                Not(testing::ContainsRegex("dev|dddd")));
  }
}

TEST_F(NamespaceRoutesTest, AStarGrantsNothingInTheDefaultNamespace) {
  LimitTo("dev");
  EXPECT_THAT(Get("/v1/jobs?namespace=*").Ids(), ElementsAre("shop"));
  EXPECT_EQ(Get("/v1/job/web?namespace=*").status, 403);
  EXPECT_EQ(Ask({"DELETE", "/v1/job/web?namespace=*", ""}).status, 403);
  EXPECT_EQ(Put("/v1/jobs?namespace=*", Body()).status, 403);
}

TEST_F(NamespaceRoutesTest, ListsFollowTheNamespaceAndPrefix) {
  EXPECT_THAT(Get("/v1/jobs").Ids(), ElementsAre("web"));
  EXPECT_THAT(Get("/v1/jobs?prefix=dev").Ids(), ElementsAre());
  EXPECT_THAT(Get("/v1/jobs?namespace=dev&prefix=s").Ids(),
              ElementsAre("shop"));
  EXPECT_THAT(Get("/v1/jobs?namespace=*&prefix=s").Ids(), ElementsAre("shop"));
  EXPECT_THAT(Get("/v1/evaluations?namespace=*&job=shop").Ids(),
              ElementsAre(kDevId));
  const std::string pages = "/v1/jobs?namespace=*&per_page=1&reverse";
  EXPECT_EQ(Get(pages).headers["X-Nomad-NextToken"], "dev:shop");
  EXPECT_THAT(Get(pages + "&next_token=dev:shop").Ids(), ElementsAre("shop"));
}

TEST_F(NamespaceRoutesTest, AnIdCannotNameANamespace) {
  EXPECT_EQ(Get("/v1/job/dev%1Fshop").status, 400);
  EXPECT_EQ(
      Put("/v1/jobs", absl::StrReplaceAll(Body(), {{"a/b", "dev\\u001fshop"}}))
          .status,
      400);
}

TEST_F(NamespaceRoutesTest, TheRequestOverridesTheNamespaceOfAJob) {
  LimitTo("dev");
  const std::string in_dev =
      absl::StrReplaceAll(Body(), {{R"("ID")", R"("Namespace":"dev","ID")"}});
  const auto registers = HasSubstr(R"(id: "dev\037a/b")");
  EXPECT_THAT(Asked("/v1/jobs", in_dev), registers);
  EXPECT_THAT(Asked("/v1/jobs?namespace=dev", Body()), registers);
  EXPECT_THAT(Asked("/v1/jobs", Body(R"(,"Namespace":"dev")")), registers);
  EXPECT_EQ(Put("/v1/jobs?namespace=default", in_dev).status, 403);
}

TEST_F(NamespaceRoutesTest, OnlySubmittersSeeCredentials) {
  JobVersion version = *jobs_.rows.FindVersion(20);
  version.mutable_job()->clear_groups();
  PutRow(
      version,
      "submission { source: 'hunter2' } job { groups { name: 'g' tasks { name: "
      "'t' driver: 'docker' container { registry_user: 'u' registry_password: "
      "'hunter2' } artifacts { source: 'https://u:hunter2@a/b?sshkey=hunter2' "
      "options { key: 'checksum' value: 'file:https://u:hunter2@a/sums' } } "
      "artifacts { source: 'https://a/b?checksum=file:https://u:hunter2@a/c' "
      "headers { key: 'X' value: 'hunter2' } } } } }");
  EXPECT_THAT(Get("/v1/job/shop?namespace=dev").body, HasSubstr("hunter2"));
  caller_.read_only = true;
  EXPECT_THAT(CallEveryRoute("dev"), Not(HasSubstr("hunter2")));
  const net::Got plan =
      Put("/v1/job/shop/plan?namespace=dev",
          absl::StrReplaceAll(Body(R"(,"Diff":true)"), {{"a/b", "shop"}}));
  EXPECT_THAT(plan.body, HasSubstr("(hidden)"));
  EXPECT_THAT(plan.body, Not(HasSubstr("hunter2")));
  caller_.read_only = false;
  LimitTo("dev", server::kReadJobs);
  EXPECT_THAT(CallEveryRoute("dev"), Not(HasSubstr("hunter2")));
}

TEST_F(NamespaceRoutesTest, UnsupportedSettingsAreRefusedByName) {
  EXPECT_EQ(Asked("/v1/namespace", R"({"Name":"a","Capabilities":{"X":null}})"),
            R"(namespace_put { name: "a" })");
  EXPECT_EQ(Asked("/v1/namespace", R"({"Name":"a","Quota":"q"})"),
            "400 Quota is not supported yet");
  EXPECT_THAT(
      Asked("/v1/volume/host/create", R"({"Volume":{"PluginID":"lvm"}})"),
      HasSubstr(R"(plugin "lvm" is not supported)"));
  EXPECT_THAT(Asked("/v1/volume/host/create",
                    R"({"Volume":{"Parameters":{"mode":"9"}}})"),
              HasSubstr("octal"));
}

TEST_F(NamespaceRoutesTest, AVolumeKeepsItsRowUntilItsDataIsDeleted) {
  const auto forgets = [this](const std::string& query) {
    Ask({"DELETE", volume_ + query, ""});
    return jobs_.commands.back().volume_delete().forget();
  };
  jobs_.results.assign(2, MakeError(ErrorCode::kPeerUnreachable, "silent"));
  EXPECT_FALSE(forgets(""));
  EXPECT_TRUE(forgets("?force"));
  EXPECT_TRUE(forgets(""));
  EXPECT_EQ(jobs_.agent_requests.back().delete_volume(), kDevId);
}

TEST_F(NamespaceRoutesTest, ValidationReportsTheFeatureLevel) {
  jobs_.failure = MakeError(ErrorCode::kConfigMismatch, "upgrade all servers");
  EXPECT_EQ(Put("/v1/validate/job", Body()).At("/ValidationErrors"),
            R"(["upgrade all servers"])");
}

}  // namespace
}  // namespace jaco::jobs::http
