#include "jaco/jobs/file/routers/tag_routes.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/testing/reading.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// Returns the routes, and then the warnings.
std::string RoutesOfTags(const std::vector<std::string>& tags,
                         const std::string& network = "",
                         const std::string& service = "") {
  Job job = JobOf(absl::StrCat(
      "job \"shop\" {\n meta { host = \"m.test\" }\n group \"g\" {\n network "
      "{\n",
      network,
      "\n port \"http\" { to = 8000 }\n}\n service {\n name = \"web\"\n",
      "port = \"http\"\n", service, "\n tags = [\"",
      absl::StrJoin(tags, "\",\""),
      "\"]\n}\n task \"t\" {\n driver = \"exec\"\n config { command = \"c\" "
      "}\n}}}"));
  const auto plain = JobToJson(job);
  const std::vector<std::string> warnings = AddTagRoutes(job);
  EXPECT_EQ(JobToJson(job), plain);
  EXPECT_THAT(ValidationErrorsOf(job), ::testing::IsEmpty());
  std::string text;
  for (const IngressRoute& route : job.groups(0).routes())
    absl::StrAppend(&text, route.ShortDebugString(), "; ");
  return absl::StrReplaceAll(text + absl::StrJoin(warnings, "; "),
                             {{"\"", ""}, {" from_tags: true", ""}});
}

constexpr char kBridge[] = "mode = \"bridge\"";

TEST(TagRoutesTest, TraefiksTagsLeadToThePortOfTheService) {
  const std::vector<std::string> tags = {
      "traefik.enable=true",
      "traefik.http.routers.${NOMAD_JOB_NAME}.rule=Host(`${NOMAD_META_host}`)",
      "traefik.http.routers.shop.tls.certresolver=le",
      "traefik.http.routers.shop.middlewares=lan@consulcatalog",
      "traefik.http.middlewares.lan.ipallowlist.sourcerange=10.0.0.0/8"};
  EXPECT_EQ(RoutesOfTags(tags, kBridge),
            "domain: m.test allowed: 10.0.0.0/8 port_label: http; ");
  EXPECT_EQ(RoutesOfTags(tags, "mode = \"mesh\""),
            "domain: m.test port: 8000 allowed: 10.0.0.0/8; ");
}

TEST(TagRoutesTest, FabiosTagsAreRoutesWithoutTls) {
  EXPECT_EQ(
      RoutesOfTags({"urlprefix-A.test/api strip=/api", "urlprefix-b.test/"},
                   kBridge),
      "domain: a.test path: /api strips_path: true tls: TLS_OFF "
      "match: MATCH_PREFIX port_label: http; "
      "domain: b.test tls: TLS_OFF port_label: http; ");
  EXPECT_THAT(RoutesOfTags({"urlprefix-/api"}, kBridge),
              StartsWith("service web: tag urlprefix-/api is not served"));
}

TEST(TagRoutesTest, ALostGuardTakesTheRestOfItsDomainAlong) {
  EXPECT_EQ(
      RoutesOfTags({"urlprefix-a.test/admin auth=basic", "urlprefix-a.test/"},
                   kBridge),
      "service web: tag urlprefix-a.test/admin auth=basic is not served: "
      "jaco cannot apply auth=basic; service web: tag urlprefix-a.test/ "
      "is not served: it would get the requests that tag "
      "urlprefix-a.test/admin auth=basic guards");
}

TEST(TagRoutesTest, ServesNothingThatATraefikOfTheJobMayGuard) {
  constexpr char kJob[] = R"hcl(
job "shop" {
  group "g" {
    network {
      port "http" {}
    }
    service {
      name = "web"
      port = "http"
      tags = ["traefik.http.routers.a.rule=Host(`a.test`)"]
    }
    task "proxy" {
      driver = "docker"
      config {
        image = "traefik:3"
        args = ["OPTION"]
      }
    }
  }
})hcl";
  const auto routes = [&](const std::string& option) {
    Job job = JobOf(absl::StrReplaceAll(kJob, {{"OPTION", option}}));
    const std::string warnings = absl::StrJoin(AddTagRoutes(job), "; ");
    return absl::StrCat(job.groups(0).routes_size(), " ", warnings);
  };
  EXPECT_EQ(routes("--providers.nomad"), "1 ");
  for (const char* option : {"--entrypoints.web.http.middlewares=auth",
                             "--providers.nomad.exposedByDefault=false"}) {
    EXPECT_THAT(routes(option), StartsWith("0 "));
    EXPECT_THAT(routes(option), HasSubstr("task \"proxy\""));
  }
}

TEST(TagRoutesTest, AServiceCannotAimTheIngressElsewhere) {
  EXPECT_THAT(
      RoutesOfTags({"urlprefix-a.test/"}, kBridge, "address = \"127.0.0.1\""),
      HasSubstr("is not served"));
  EXPECT_THAT(
      RoutesOfTags({"traefik.http.routers.a.rule=Host(`a.test`)",
                    "traefik.http.services.a.loadbalancer.server.port=22"},
                   kBridge),
      HasSubstr("is not served"));
}

}  // namespace
}  // namespace jaco::jobs
