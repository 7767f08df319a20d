#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/app/testing/route_fixture.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/catalog.h"

namespace jaco::jobs::http {
namespace {

using ::testing::HasSubstr;
using ::testing::SizeIs;

// The service "www" has one instance that passes its check and one that fails.
class CatalogRoutesTest : public net::JobRoutesTest {
 protected:
  CatalogRoutesTest() {
    JobVersion version = *jobs_.rows.FindVersion(10);
    version.mutable_job()->clear_groups();
    PutRow(version, R"(job { groups { name: 'g' tasks { name: 't' }
        services { name: 'admin' }
        services { name: 'www' port: 'http' tags: 'a' checks { name: 'alive' } } } })");
    Serve(allocation_, "CHECK_STATUS_PASSING");
    jobs_.AddAllocation("sick");
    Serve("sick", "CHECK_STATUS_FAILING output: 'refused' unix_ms: 5000");
  }

  void Serve(const std::string& id, const std::string& check) {
    ChangeAllocation(
        id, absl::StrCat(
                R"(services: ['admin', 'www'] ports { label: 'http' number: 80 }
        tasks { name: 't' phase: TASK_PHASE_RUNNING } checks { status: )",
                check, "}"));
  }

  // Adds a running allocation of a job in the namespace "test".
  void ServeInTest(const std::string& group, const std::string& fields = "") {
    jobs_.AddJob(JobKey("test", "shop"), 20);
    JobVersion version = *jobs_.rows.FindVersion(20);
    version.mutable_job()->clear_groups();
    PutRow(version,
           "job { groups { name: 'g' tasks { name: 't' } " + group + "}}");
    const Job& job = jobs_.rows.FindVersion(20)->job();
    Allocation allocation;
    allocation.set_job_id(job.id());
    allocation.set_host_id(jobs_.rows.FindAllocation("sick")->host_id());
    allocation.set_slot(3);
    NameServices(jobs_.rows, job, job.groups(0), allocation);
    PutRow(allocation, R"(id: 'shop' serial: 9 version_index: 20 group: 'g'
        tasks { name: 't' phase: TASK_PHASE_RUNNING address: '172.26.64.2' } )" +
                           fields);
  }
};

TEST_F(CatalogRoutesTest, ServicesAreListedWithTheirTags) {
  EXPECT_EQ(
      Get("/v1/services?prefix=w").body,
      R"([{"Namespace":"default","Services":[{"ServiceName":"www","Tags":["a"]}]}])");
  EXPECT_EQ(Get("/v1/services?prefix=x").body, "[]");
  EXPECT_THAT(Get("/v1/job/web/services").Ids(), SizeIs(4));
  EXPECT_THAT(Get("/v1/allocation/sick/services").Ids(), SizeIs(2));
  EXPECT_EQ(Get("/v1/job/x/services").status, 404);
}

TEST_F(CatalogRoutesTest, InstancesShowTheirHealth) {
  const net::Got got = Get("/v1/service/www?prefix=www");
  EXPECT_EQ(jobs_.waits.back().topic,
            (JobTopic{JobTopic::Kind::kService, "www"}));
  EXPECT_EQ(got.At("/0/Address"), R"("10.0.0.1")");
  EXPECT_EQ(got.At("/0/Port"), "80");
  EXPECT_EQ(got.At("/1/Healthy"), "false");
  EXPECT_EQ(got.At("/1/Checks/0/Output"), R"("refused")");
  EXPECT_THAT(Get("/v1/service/www?passing=true").Ids(), SizeIs(1));
  EXPECT_EQ(Get("/v1/service/www?tag=a&tag=b").body, "[]");
  EXPECT_EQ(Get("/v1/service/x").Said(), "200 []");
  ChangeAllocation("sick", "stop: STOP_REASON_UPDATE");
  EXPECT_THAT(Get("/v1/service/www").Ids(), SizeIs(1));
}

TEST_F(CatalogRoutesTest, ChooseIsStableWhenOtherInstancesLeave) {
  for (int i = 0; i < 8; ++i) {
    jobs_.AddAllocation(absl::StrCat(i));
    Serve(absl::StrCat(i), "CHECK_STATUS_PASSING");
  }
  std::set<std::string> chosen;
  for (int key = 0; key < 100; ++key) {
    const std::string target = absl::StrCat("/v1/service/www?choose=1%7C", key);
    const net::Got first = Get(target);
    ASSERT_THAT(first.Ids(), SizeIs(1));
    chosen.insert(first.At("/0/AllocID"));
    if (first.At("/0/Healthy") == "true") {
      EXPECT_EQ(Get(target + "&passing").body, first.body);
    }
  }
  EXPECT_THAT(chosen, SizeIs(10));
  EXPECT_THAT(Get("/v1/service/www?choose=1").Said(),
              HasSubstr("400 Parameter"));
}

TEST_F(CatalogRoutesTest, AnAllocationHasChecksUntilItEnds) {
  EXPECT_EQ(
      Get("/v1/client/allocation/sick/checks").body,
      R"({"sick-1-0":{"ID":"sick-1-0","Check":"alive","Group":"web.g[0]","Task":"",)"
      R"("Service":"www","Mode":"healthiness","Status":"failure","Output":"refused","Timestamp":5}})");
  ChangeAllocation("sick", "status: CLIENT_STATUS_COMPLETE");
  EXPECT_EQ(Get("/v1/allocation/sick/checks").body, "{}");
}

TEST_F(CatalogRoutesTest, ConsulsClientsGetTheirShapesAndHeaders) {
  EXPECT_EQ(Get("/v1/catalog/services").body, R"({"admin":[],"www":["a"]})");
  EXPECT_EQ(Get("/v1/catalog/services?dc=other").body, "{}");
  net::Got got = Get("/v1/health/service/www?index=3&wait=100ms&stale=");
  EXPECT_EQ(got.headers["X-Consul-Index"], "77");
  EXPECT_EQ(got.At("/0/Service/Port"), "80");
  EXPECT_EQ(got.At("/0/Checks/1/Status"), R"("passing")");
  EXPECT_EQ(got.At("/1/Checks/0/Status"), R"("critical")");
  EXPECT_EQ(Get("/v1/health/service/www?passing=1").At("/1"), "absent");
  EXPECT_EQ(Get("/v1/health/service/www?near=_agent").Said(),
            "400 `near` is not supported yet");
}

TEST_F(CatalogRoutesTest, OnlyNomadsRoutesArePerNamespace) {
  ServeInTest("services { name: 'www' tags: 'b' }");
  EXPECT_THAT(Get("/v1/service/www").Ids(), SizeIs(2));
  EXPECT_THAT(Get("/v1/service/www?namespace=*").Ids(), SizeIs(3));
  EXPECT_EQ(Get("/v1/service/www?namespace=test").At("/0/JobID"), R"("shop")");
  EXPECT_EQ(Get("/v1/services").At("/1"), "absent");
  EXPECT_EQ(Get("/v1/services?namespace=*").At("/1/Namespace"), R"("test")");
  EXPECT_THAT(Get("/v1/job/shop/services?namespace=test").Ids(), SizeIs(1));
  EXPECT_EQ(Get("/v1/catalog/services").At("/www"), R"(["a","b"])");
  const auto seen_from = [this](const char* name_space) {
    auto instances = InstancesForDns(jobs_.rows, "www");
    KeepNearestNamespace(name_space, instances);
    return instances.size();
  };
  EXPECT_EQ(seen_from("test"), 1);
  EXPECT_EQ(seen_from("other"), 2);
}

TEST_F(CatalogRoutesTest, NamesAndMetaMayContainVariables) {
  ServeInTest(R"(services { name: 'DB-${NOMAD_ALLOC_NAME}x' tags: ['a=b', 'c']
      meta { key: 'slot' value: '${NOMAD_ALLOC_INDEX}' }
      canary_meta { key: 'new' } })");
  const std::string target = "/v1/health/service/DB-shop-g-3-x";
  EXPECT_EQ(Get(target).At("/0/Service/Meta"), R"({"slot":"3"})");
  ChangeAllocation("shop", "canary: true");
  EXPECT_EQ(Get(target).At("/0/Service/Meta"), R"({"new":""})");
  EXPECT_THAT(InstancesForDns(jobs_.rows, "db-shop-g-3-x").at(0).tags(),
              testing::ElementsAre("c"));
}

TEST_F(CatalogRoutesTest, ATasksServiceSeesItsEnv) {
  ServeInTest(R"(services { name: '${APP}' task: 'u' tags: 'host=${APP}' }
      tasks { name: 'u' env { key: 'APP' value: 'db${NOMAD_ALLOC_INDEX}' } })");
  EXPECT_EQ(Get("/v1/service/db3?namespace=test").At("/0/Tags"),
            R"(["host=db3"])");
}

TEST_F(CatalogRoutesTest, AddressesFollowTheModeAndTheHostNetwork) {
  PutRow(*jobs_.rows.FindHost(jobs_.rows.FindAllocation("sick")->host_id()),
         "facts { networks { name: 'vpn' address: '10.8.0.1' } }");
  ServeInTest(R"(services { name: 'db' port: 'p' }
      services { name: 'db' port: 'p' address_mode: 'alloc' })",
              "ports { label: 'p' number: 20000 to: 80 host_network: 'vpn' }");
  const net::Got got = Get("/v1/service/db?namespace=test");
  EXPECT_EQ(got.At("/0/Address") + got.At("/0/Port"), R"("10.8.0.1"20000)");
  EXPECT_EQ(got.At("/1/Address") + got.At("/1/Port"), R"("172.26.64.2"80)");
}

TEST_F(CatalogRoutesTest, HealthDependsOnlyOnLongRunningTasks) {
  ServeInTest(R"(services { name: 'db' }
      tasks { name: 'init' lifecycle { hook: HOOK_PRESTART } }
      tasks { name: 'side' lifecycle { hook: HOOK_PRESTART sidecar: true } })",
              "tasks { name: 'init' phase: TASK_PHASE_DEAD }");
  EXPECT_EQ(Get("/v1/service/db?namespace=test").At("/0/Healthy"), "true");
  ChangeAllocation("shop", "tasks { name: 'side' }");
  EXPECT_EQ(Get("/v1/service/db?namespace=test").At("/0/Healthy"), "false");
}

TEST_F(CatalogRoutesTest, AFilterSelectsInstances) {
  const std::string target = "/v1/service/www?filter=Tags+contains+%22";
  EXPECT_THAT(Get(target + "a%22").Ids(), SizeIs(2));
  EXPECT_EQ(Get(target + "traefik.enable%3Dtrue%22").Said(), "200 []");
  EXPECT_THAT(Get(target + "x%22+or+a+in+Tags").Ids(), SizeIs(2));
  EXPECT_EQ(Get(target + "x%22+or+a+in+Tags&choose=1|k").status, 400);
  EXPECT_EQ(Get("/v1/services?filter=Tags+contains+%22a%22").status, 400);
}

TEST_F(CatalogRoutesTest, TheListOfChecksShowsEveryInstance) {
  net::Got all = Get("/v1/health/state/any?index=3");
  EXPECT_EQ(jobs_.waits.back().topic, JobTopic{JobTopic::Kind::kService});
  EXPECT_EQ(all.headers["X-Consul-Index"], "77");
  EXPECT_EQ(all.At("/3/ServiceID"), R"("_nomad-task-sick-group-g-admin-")");
  EXPECT_EQ(all.At("/6"), "absent");
  const net::Got critical = Get("/v1/health/state/critical");
  EXPECT_EQ(critical.At("/1/Output"), R"("refused")");
  EXPECT_EQ(critical.At("/2"), "absent");
  EXPECT_EQ(Get("/v1/health/state/warning").body, "[]");
  EXPECT_EQ(Get("/v1/health/state/any?dc=other").body, "[]");
  EXPECT_EQ(Get("/v1/health/state/well").status, 400);
  ChangeAllocation("sick", "stop: STOP_REASON_UPDATE");
  EXPECT_EQ(Get("/v1/health/state/any").At("/3"), "absent");
}

}  // namespace
}  // namespace jaco::jobs::http
