#include "jaco/kv/etcd/etcd_metrics.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/metrics.h"
#include "jaco/kv/etcd/etcd_version.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::server {
namespace {

// The status code names as grpc-go prints them.
constexpr std::array<absl::string_view, 17> kCodeNames = {"OK",
                                                          "Canceled",
                                                          "Unknown",
                                                          "InvalidArgument",
                                                          "DeadlineExceeded",
                                                          "NotFound",
                                                          "AlreadyExists",
                                                          "PermissionDenied",
                                                          "ResourceExhausted",
                                                          "FailedPrecondition",
                                                          "Aborted",
                                                          "OutOfRange",
                                                          "Unimplemented",
                                                          "Internal",
                                                          "Unavailable",
                                                          "DataLoss",
                                                          "Unauthenticated"};

using Labels = std::vector<std::pair<std::string, std::string>>;

void AddEtcdMetric(absl::string_view name, absl::string_view help,
                   Metric::Kind kind, double value, Metrics* metrics,
                   Labels labels = {}) {
  metrics->push_back({.name = std::string(name),
                      .help = std::string(help),
                      .kind = kind,
                      .value = value,
                      .labels = std::move(labels)});
}

Labels LabelsOf(const etcd::Method& method) {
  const auto* descriptor = method.descriptor;
  const absl::string_view type = descriptor->client_streaming() ? "bidi_stream"
                                 : descriptor->server_streaming()
                                     ? "server_stream"
                                     : "unary";
  return {{"grpc_method", descriptor->name()},
          {"grpc_service", descriptor->service()->full_name()},
          {"grpc_type", std::string(type)}};
}

// A sum over no series is empty, not zero. etcd's dashboard therefore needs a
// series per method to show open streams, and one with an error code to show
// the failure rate. Reporting every code would take 17 series per method.
bool IsReportedAtZero(absl::string_view code) {
  return code == "OK" || code == "Unavailable";
}

void AddCalls(const CallCountsList& counts, Metrics* metrics) {
  for (const etcd::Method& method : etcd::Methods()) {
    AddEtcdMetric("grpc_server_started_total", "Number of gRPC calls started.",
                  Metric::Kind::kCounter,
                  static_cast<double>(counts[method.number].started), metrics,
                  LabelsOf(method));
  }
  for (const etcd::Method& method : etcd::Methods()) {
    const auto& handled = counts[method.number].handled;
    for (size_t code = 0; code < handled.size(); ++code) {
      if (handled[code] == 0 && !IsReportedAtZero(kCodeNames[code])) continue;
      Labels labels = LabelsOf(method);
      labels.emplace(labels.begin(), "grpc_code", kCodeNames[code]);
      AddEtcdMetric("grpc_server_handled_total",
                    "Number of gRPC calls completed.", Metric::Kind::kCounter,
                    static_cast<double>(handled[code]), metrics,
                    std::move(labels));
    }
  }
}

// Leaves out unused methods, because a histogram has 17 series.
void AddCallDurations(const CallCountsList& counts, Metrics* metrics) {
  for (const etcd::Method& method : etcd::Methods()) {
    if (counts[method.number].started == 0) continue;
    metrics->push_back({.name = "grpc_server_handling_seconds",
                        .help = "Duration of completed gRPC calls.",
                        .kind = Metric::Kind::kHistogram,
                        .labels = LabelsOf(method),
                        .histogram = counts[method.number].durations});
  }
}

void AddClientTraffic(const CallCountsList& counts, Metrics* metrics) {
  uint64_t received = 0;
  uint64_t sent = 0;
  for (const CallCounts& method : counts) {
    received += method.received_bytes;
    sent += method.sent_bytes;
  }
  AddCounter("etcd_network_client_grpc_received_bytes_total",
             "Bytes of requests from etcd clients.", received, metrics);
  AddCounter("etcd_network_client_grpc_sent_bytes_total",
             "Bytes of responses to etcd clients.", sent, metrics);
}

}  // namespace

void CollectEtcdMetrics(const EtcdContext& context,
                        const CallCountsList& counts, Metrics* metrics) {
  const auto gauge = [metrics](absl::string_view name, absl::string_view help,
                               double value) {
    AddEtcdMetric(name, help, Metric::Kind::kGauge, value, metrics);
  };
  const EtcdCluster& cluster = *context.cluster;
  const RaftStatus raft = cluster.raft();
  gauge("etcd_server_has_leader",
        "1 if this server knows of a leader, otherwise 0.",
        cluster.leader() != 0 && !raft.lacks_member_quorum ? 1 : 0);
  gauge("etcd_server_is_leader", "1 if this server is the leader, otherwise 0.",
        cluster.leader() != 0 && cluster.leader() == cluster.self() ? 1 : 0);
  gauge("etcd_server_proposals_committed_total",
        "Index of the last committed log entry.",
        static_cast<double>(raft.commit_index));
  gauge("etcd_server_proposals_applied_total",
        "Index of the last applied log entry.",
        static_cast<double>(raft.applied_index));
  gauge("etcd_server_quota_backend_bytes",
        "Size quota of the key store in bytes.",
        static_cast<double>(context.storage->quota_bytes()));
  gauge("etcd_mvcc_db_total_size_in_bytes", "Size of the key store in bytes.",
        static_cast<double>(context.storage->size_bytes()));
  gauge("etcd_mvcc_db_total_size_in_use_in_bytes",
        "Bytes of the key store that are in use.",
        static_cast<double>(context.storage->used_bytes()));
  AddGauge("etcd_server_version",
           "Always 1; its label is the etcd version that the server reports.",
           1, metrics, {{"server_version", std::string(kEtcdVersion)}});
  AddGauge("etcd_cluster_version",
           "Always 1; its label is the etcd version that the cluster reports.",
           1, metrics,
           {{"cluster_version", std::string(kEtcdClusterVersion.substr(
                                    0, kEtcdClusterVersion.rfind('.')))}});
  AddCalls(counts, metrics);
  AddCallDurations(counts, metrics);
  AddClientTraffic(counts, metrics);
}

}  // namespace jaco::server
