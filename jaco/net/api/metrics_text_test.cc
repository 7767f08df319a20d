#include "jaco/net/api/metrics_text.h"

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::net {
namespace {

using ::testing::HasSubstr;

Metrics Some() {
  Metric times = {.name = "jaco_disk_seconds",
                  .help = "Time.",
                  .kind = Metric::Kind::kHistogram,
                  .labels = {{"lane", "log"}}};
  times.histogram.Add(Milliseconds(2));
  return {{.name = "jaco_raft_term", .help = "Term.", .value = 12345678901},
          {.name = "jaco_http_requests_total",
           .help = "Requests.",
           .kind = Metric::Kind::kCounter,
           .value = 3,
           .labels = {{"code", "2xx"}}},
          {.name = "jaco_http_requests_total",
           .help = "Requests.",
           .kind = Metric::Kind::kCounter,
           .value = 0.5,
           .labels = {{"code", "a\"b\\"}}},
          times};
}

TEST(MetricsTextTest, Prometheus) {
  const std::string text = EncodePrometheus(Some());
  EXPECT_THAT(text, HasSubstr("# HELP jaco_raft_term Term.\n"
                              "# TYPE jaco_raft_term gauge\n"
                              "jaco_raft_term 12345678901\n"
                              "# HELP jaco_http_requests_total Requests.\n"
                              "# TYPE jaco_http_requests_total counter\n"
                              "jaco_http_requests_total{code=\"2xx\"} 3\n"
                              "jaco_http_requests_total{code=\"a\\\"b\\\\\"} "
                              "0.5\n"
                              "# HELP jaco_disk_seconds Time.\n"
                              "# TYPE jaco_disk_seconds histogram\n"
                              "jaco_disk_seconds_bucket{lane=\"log\","
                              "le=\"0.0001\"} 0\n"));
  EXPECT_THAT(text, HasSubstr("{lane=\"log\",le=\"0.0025\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("{lane=\"log\",le=\"+Inf\"} 1\n"
                              "jaco_disk_seconds_sum{lane=\"log\"} 0.002\n"
                              "jaco_disk_seconds_count{lane=\"log\"} 1\n"));
}

TEST(MetricsTextTest, Nomad) {
  const std::string text =
      EncodeNomadMetrics(Some(), absl::FromUnixSeconds(1409311189));
  EXPECT_THAT(text, HasSubstr(R"({"Name":"jaco.raft.term","Labels":{},)"
                              R"("Value":12345678901})"));
  EXPECT_THAT(text, HasSubstr(R"({"Name":"jaco.http.requests_total",)"
                              R"("Labels":{"code":"2xx"},"Count":3,)"));
  EXPECT_THAT(text, HasSubstr(R"("Samples":[{"Name":"jaco.disk.seconds",)"
                              R"("Labels":{"lane":"log"},"Count":1,"Sum":2,)"));
  EXPECT_THAT(text, HasSubstr(R"("Points":[],)"));
  EXPECT_THAT(text,
              HasSubstr(R"("Timestamp":"2014-08-29 11:19:49 +0000 UTC")"));
}

}  // namespace
}  // namespace jaco::net
