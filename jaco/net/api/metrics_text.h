// Encodes metrics in the formats of monitoring systems.

#ifndef JACO_NET_API_METRICS_TEXT_H_
#define JACO_NET_API_METRICS_TEXT_H_

#include <string>

#include "absl/time/time.h"
#include "jaco/base/metrics.h"

namespace jaco::net {

// Returns `metrics` in the Prometheus text format, version 0.0.4.
std::string EncodePrometheus(const Metrics& metrics);
inline constexpr char kPrometheusContentType[] =
    "text/plain; version=0.0.4; charset=utf-8";

// Returns Nomad's JSON summary: Gauges, Counters and Samples with dotted names.
std::string EncodeNomadMetrics(const Metrics& metrics, absl::Time now);

}  // namespace jaco::net

#endif  // JACO_NET_API_METRICS_TEXT_H_
