#include "jaco/kv/etcd/pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/metrics.h"
#include "jaco/kv/etcd/testing/etcd_world.h"

namespace jaco::server {
namespace {

using testing::EtcdWorld;

// Returns the response as "STATUS BODY".
template <typename Page>
std::string Get(EtcdWorld& world, Page page,
                const HealthRequest& request = {}) {
  std::string answer;
  page(world.context(), request, [&](const EtcdPage& result) {
    answer = absl::StrCat(result.http_status, " ", result.body);
  });
  world.Advance(Seconds(3));
  return answer;
}

TEST(PagesTest, VersionHasPlainNumbers) {
  EtcdWorld world;
  EXPECT_EQ(VersionPage(world.cluster()).body,
            R"({"etcdserver":"3.6.11","etcdcluster":"3.6.0",)"
            R"("storage":"3.6.0"})");
}

TEST(PagesTest, HealthSaysWhatIsWrong) {
  EtcdWorld world;
  EXPECT_EQ(Get(world, HealthPage), R"(200 {"health":"true","reason":""})");
  world.Do("Maintenance/Alarm", "action: ACTIVATE memberID: 1 alarm: NOSPACE");
  EXPECT_EQ(Get(world, HealthPage),
            R"(503 {"health":"false","reason":"ALARM NOSPACE"})");
  const HealthRequest excluding{.exclude = {"NOSPACE"}};
  EXPECT_EQ(Get(world, HealthPage, excluding),
            R"(200 {"health":"true","reason":""})");
  world.cluster().SetLeader(0);
  EXPECT_EQ(Get(world, HealthPage, excluding),
            R"(503 {"health":"false","reason":"RAFT NO LEADER"})");
  EXPECT_EQ(
      Get(world, HealthPage, {.exclude = {"NOSPACE"}, .serializable = true}),
      R"(200 {"health":"true","reason":""})");
}

TEST(PagesTest, HealthWaitsNoLongerThanASecond) {
  EtcdWorld world;
  world.keys().SetSilent(true);
  EXPECT_EQ(Get(world, HealthPage),
            R"(503 {"health":"false","reason":"RANGE ERROR:)"
            R"(etcdserver: request timed out"})");
  EXPECT_EQ(Get(world, LivePage),
            "503 [-]serializable_read failed: etcdserver: request timed out\n");
}

TEST(PagesTest, ReadinessIsStricterThanLiveness) {
  EtcdWorld world;
  EXPECT_EQ(Get(world, ReadyPage), "200 ok");
  EXPECT_EQ(Get(world, ReadyPage, {.verbose = true}),
            "200 [+]data_corruption ok\n[+]serializable_read ok\n"
            "[+]linearizable_read ok\n[+]non_learner ok\nok");
  world.keys().FailWith(absl::UnavailableError("no quorum"));
  EXPECT_EQ(Get(world, LivePage), "200 ok");
  EXPECT_EQ(Get(world, ReadyPage),
            "503 [+]data_corruption ok\n[+]serializable_read ok\n"
            "[-]linearizable_read failed: no quorum\n[+]non_learner ok\n");
  EXPECT_EQ(Get(world, ReadyPage, {.exclude = {"linearizable_read"}}),
            "200 ok");
}

TEST(PagesTest, ALearnerIsReadyOnceItHasCaughtUp) {
  EtcdWorld world;
  const auto get = [&](const char* path) {
    return Get(world,
               [path](const auto& context, const auto& query, PageDone done) {
                 AskHealth(context, path, query, std::move(done));
               });
  };
  world.cluster().SetStarting(true);
  world.cluster().SetLearner(1);
  EXPECT_EQ(get("/readyz"), "200 ok");
  world.cluster().SetLearner(0);
  EXPECT_THAT(get("/readyz"), ::testing::StartsWith("503"));
  EXPECT_EQ(Get(world, ReadyPage, {.exclude = {"non_learner"}}), "200 ok");
  EXPECT_EQ(get("/readyz/non_learner"),
            "503 [-]non_learner failed: not supported for learner\n");
  EXPECT_EQ(get("/readyz/linearizable_read"), "200 ok");
  EXPECT_EQ(get("/livez"), "200 ok");
  EXPECT_EQ(get("/livez/non_learner"), "404 404 page not found\n");
  world.cluster().SetStarting(false);
  EXPECT_THAT(get("/readyz"), ::testing::StartsWith("503"));
}

TEST(MetricsTest, HasEtcdsNames) {
  EtcdWorld world;
  world.Do("KV/Range", "key: 'k'");
  world.Do("KV/Range", "");
  Metrics metrics;
  world.service().Collect(&metrics);
  const auto value = [&](const std::string& name,
                         const std::string& code =
                             "") -> std::optional<double> {
    for (const Metric& metric : metrics) {
      if (metric.name != name) continue;
      if (code.empty() || metric.labels[0].second == code) return metric.value;
    }
    return std::nullopt;
  };
  EXPECT_EQ(value("etcd_server_has_leader"), 1);
  EXPECT_EQ(value("etcd_cluster_version", "3.6"), 1);
  EXPECT_EQ(value("etcd_mvcc_db_total_size_in_bytes"), 20'000);
  EXPECT_EQ(value("grpc_server_handled_total", "OK"), 1);
  EXPECT_EQ(value("grpc_server_handled_total", "InvalidArgument"), 1);
  EXPECT_EQ(value("grpc_server_started_total"), 2);
  EXPECT_EQ(value("etcd_network_client_grpc_received_bytes_total"), 3);
  EXPECT_EQ(value("etcd_network_client_grpc_sent_bytes_total"), 10);
}

TEST(MetricsTest, ReportsHandledCallsBeforeAnyHasEnded) {
  EtcdWorld world;
  Metrics metrics;
  world.service().Collect(&metrics);
  for (const char* method : {"Put", "Watch", "LeaseKeepAlive"}) {
    std::vector<std::string> codes;
    for (const Metric& metric : metrics) {
      if (metric.name == "grpc_server_handled_total" &&
          metric.labels[1].second == method) {
        EXPECT_EQ(metric.value, 0);
        codes.push_back(metric.labels[0].second);
      }
    }
    EXPECT_THAT(codes, ::testing::ElementsAre("OK", "Unavailable")) << method;
  }
}

}  // namespace
}  // namespace jaco::server
