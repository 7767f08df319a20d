#include "jaco/ops/monitor/metrics_routes.h"

#include "jaco/base/metrics.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/net/api/metrics_text.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/ops/monitor/raft_metrics.h"

namespace jaco::net {
namespace {

Metrics Collected(const RouteCall& call) {
  Metrics metrics;
  AppendRaftMetrics(call.Get<server::OperatorApi>().Agent(), &metrics);
  if (call.context.metrics != nullptr) call.context.metrics->Collect(&metrics);
  return metrics;
}

HttpResponse Prometheus(const Metrics& metrics) {
  return {.body = EncodePrometheus(metrics),
          .content_type = kPrometheusContentType};
}

void ForPrometheus(RouteCall call) {
  call.answer.Send(Prometheus(Collected(call)));
}

// As in Nomad, an unknown format yields JSON.
void Summary(RouteCall call) {
  const Metrics metrics = Collected(call);
  if (call.query.First("format") == "prometheus") {
    return call.answer.Send(Prometheus(metrics));
  }
  const absl::Time now = call.context.metrics == nullptr
                             ? absl::UnixEpoch()
                             : call.context.metrics->Now();
  call.answer.Send({.body = EncodeNomadMetrics(metrics, now)});
}

constexpr RouteTraits kOnlyReads = {.before_cluster = true,
                                    .skips_recording = true};

constexpr Route kMetricsRoutes[] = {
    {"GET", "/v1/metrics", Access::kAnyToken, ReadFrom::kThisServer, Summary,
     kOnlyReads},
    {"GET", "/metrics", Access::kAnyToken, ReadFrom::kThisServer, ForPrometheus,
     kOnlyReads},
};

}  // namespace

RouteList MetricsRoutes() { return {&kNomadPaths, kMetricsRoutes}; }

}  // namespace jaco::net
