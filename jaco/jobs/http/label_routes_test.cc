#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/app/testing/route_fixture.h"

namespace jaco::jobs::http {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using LabelRoutesTest = net::JobRoutesTest;

TEST_F(LabelRoutesTest, TagsNameVersions) {
  EXPECT_EQ(Asked("/v1/job/a/b/versions/v/tag", R"({"Version":0})"),
            R"(job_tag { job_id: "a/b" name: "v" number: 0 })");
  EXPECT_EQ(Asked("/v1/job/a/versions/v/tag", R"({"Version":0,"Latest":true})"),
            R"(job_tag { job_id: "a" name: "v" })");
  EXPECT_THAT(Asked("/v1/job/a/tag", "{}"), StartsWith("400 the path must"));
  PutRow(*jobs_.rows.FindJob("web"), "tags { version_index: 10 name: 'v' }");
  const std::string versions = "/v1/job/web/versions?diffs=true&";
  EXPECT_THAT(Get(versions + "diff_tag=v").At("/Diffs/0/Type"),
              HasSubstr("None"));
  EXPECT_EQ(Get(versions + "diff_tag=w").status, 404);
  EXPECT_EQ(Get(versions + "diff_version=1").status, 404);
  EXPECT_EQ(Get(versions + "diff_version=x").status, 400);
}

TEST_F(LabelRoutesTest, MetaTakesStringsAndNull) {
  const std::string target =
      absl::StrCat("/v1/client/metadata?node_id=", RouteJobs::kHost);
  EXPECT_THAT(Asked(target, R"({"Meta":{"a":"","b":null}})"),
              HasSubstr(R"({ key: "a" value: "" } overrides { key: "b" })"));
  for (const char* body : {"{}", R"({"Meta":1})", R"({"Meta":{"a":1}})"}) {
    EXPECT_THAT(Asked(target, body), StartsWith("400")) << body;
  }
  EXPECT_EQ(Get("/v1/client/metadata?node_id=x").status, 404);
}

TEST_F(LabelRoutesTest, FiltersSpanChunksAndPages) {
  for (int i = 100; i < 500; ++i) jobs_.AddJob(absl::StrCat("j", i), i);
  const std::string target = "/v1/jobs?filter=99+in+ID";
  EXPECT_THAT(Get(target).Ids(), ElementsAre("j199", "j299", "j399", "j499"));
  EXPECT_THAT(Get(target + "&per_page=2").Ids(), ElementsAre("j199", "j299"));
  EXPECT_EQ(Get(target + "+or+Typo==1").status, 400);
  EXPECT_THAT(Get("/v1/jobs?filter=ID==web+and+Typo==1").body,
              ::testing::EndsWith("there is no such field"));
}

}  // namespace
}  // namespace jaco::jobs::http
