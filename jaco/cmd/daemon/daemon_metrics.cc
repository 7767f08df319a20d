#include "jaco/cmd/daemon/daemon_metrics.h"

#include <cstdint>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/version.h"
#include "jaco/cmd/daemon/process_metrics.h"

namespace jaco::cmd {
namespace {

using Listeners =
    std::initializer_list<std::pair<const char*, const net::HttpServer*>>;

void CollectConnections(const Listeners& listeners, Metrics* metrics) {
  for (const auto& [name, server] : listeners) {
    metrics->push_back(
        {.name = "jaco_http_connections",
         .help = "Open connections to the API.",
         .value = static_cast<double>(server->counts().connections),
         .labels = {{"listener", name}}});
  }
}

void CollectRequests(const Listeners& listeners, Metrics* metrics) {
  for (const auto& [name, server] : listeners) {
    const net::HttpServerCounts counts = server->counts();
    for (size_t i = 1; i < counts.answers.size(); ++i) {
      metrics->push_back({.name = "jaco_http_requests_total",
                          .help = "HTTP requests by response status class.",
                          .kind = Metric::Kind::kCounter,
                          .value = static_cast<double>(counts.answers[i]),
                          .labels = {{"listener", name},
                                     {"code", absl::StrCat(i + 1, "xx")}}});
    }
  }
}

// Peer IDs are labelled in hex, as in etcd.
void CollectPeers(const net::PeerTransport& peers, Metrics* metrics) {
  using Traffic = net::PeerTransport::Traffic;
  const auto add = [&](const char* name, const char* help, const char* label,
                       uint64_t Traffic::*count) {
    for (const auto& [id, traffic] : peers.traffic()) {
      AddCounter(name, help, traffic.*count, metrics,
                 {{label, absl::StrCat(absl::Hex(id))}});
    }
  };
  add("etcd_network_peer_sent_bytes_total", "Bytes sent to a peer.", "To",
      &Traffic::sent_bytes);
  add("etcd_network_peer_received_bytes_total", "Bytes received from a peer.",
      "From", &Traffic::received_bytes);
  add("etcd_network_disconnected_peers_total",
      "Connections to a peer that were reset or refused.", "Remote",
      &Traffic::disconnects);
  add("etcd_network_peer_sent_failures_total",
      "Messages that could not be sent to a peer.", "To",
      &Traffic::dropped_frames);
  for (const auto& [id, traffic] : peers.traffic()) {
    metrics->push_back(
        {.name = "etcd_network_peer_round_trip_time_seconds",
         .help = "Round-trip time to a peer, as measured by TCP.",
         .kind = Metric::Kind::kHistogram,
         .labels = {{"To", absl::StrCat(absl::Hex(id))}},
         .histogram = traffic.round_trips});
  }
  AddCounter("jaco_peer_refused_total",
             "Connections to the peer port that were rejected.",
             peers.refused(), metrics);
}

void CollectSpace(const std::string& data_dir, Metrics* metrics) {
  std::error_code error;
  const std::filesystem::space_info space =
      std::filesystem::space(data_dir, error);
  if (error) return;
  AddGauge("jaco_disk_bytes",
           "Size in bytes of the file system that holds data_dir.",
           space.capacity, metrics);
  AddGauge("jaco_disk_free_bytes",
           "Free bytes on the file system that holds data_dir.",
           space.available, metrics);
}

}  // namespace

void DaemonMetrics::Collect(Metrics* metrics) const {
  metrics->push_back({.name = "jaco_build_info",
                      .help = "Always 1; its label is the version.",
                      .value = 1,
                      .labels = {{"version", std::string(kVersion)}}});
  const Listeners listeners = {{"unix", parts_.local},
                               {"network", parts_.remote}};
  CollectConnections(listeners, metrics);
  CollectRequests(listeners, metrics);
  metrics->push_back(
      {.name = "jaco_http_request_seconds",
       .help =
           "HTTP request latency, excluding blocking queries and agent calls.",
       .kind = Metric::Kind::kHistogram,
       .histogram = answers_});
  CollectPeers(*parts_.peers, metrics);
  parts_.disk->Collect(metrics);
  CollectSpace(parts_.data_dir, metrics);
  CollectProcessMetrics(metrics);
  AddGauge("process_start_time_seconds",
           "Start time of the process since unix epoch in seconds.",
           absl::ToUnixSeconds(parts_.started), metrics);
}

}  // namespace jaco::cmd
