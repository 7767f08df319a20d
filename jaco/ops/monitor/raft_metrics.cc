#include "jaco/ops/monitor/raft_metrics.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/cluster/operator_api.h"

namespace jaco::net {

namespace {

Metric Gauge(absl::string_view name, absl::string_view help, uint64_t value) {
  return {.name = std::string(name),
          .help = std::string(help),
          .value = static_cast<double>(value)};
}

}  // namespace

void AppendRaftMetrics(const server::AgentInfo& info, Metrics* metrics) {
  metrics->push_back(Gauge("jaco_raft_member",
                           "1 if this server is a member of a cluster.",
                           info.member ? 1 : 0));
  if (!info.member) return;
  metrics->push_back(Gauge("jaco_raft_leader",
                           "1 if this server is the leader.",
                           info.leader == info.self.id ? 1 : 0));
  metrics->push_back(Gauge("jaco_raft_has_leader",
                           "1 if this server knows a leader.",
                           info.leader == 0 ? 0 : 1));
  metrics->push_back(Gauge("jaco_raft_term", "Current Raft term.", info.term));
  metrics->push_back(Gauge("jaco_raft_last_index",
                           "Index of the newest log entry.", info.last_index));
  metrics->push_back(Gauge("jaco_raft_commit_index",
                           "Index of the newest committed log entry.",
                           info.commit_index));
  metrics->push_back(Gauge("jaco_raft_applied_index",
                           "Index of the newest log entry that is applied.",
                           info.applied_index));
  metrics->push_back(
      Gauge("jaco_raft_snapshot_index",
            "Index of the entry just before the first one in the log.",
            info.snapshot_index));
  metrics->push_back(
      {.name = "jaco_raft_proposals_total",
       .help = "Number of write requests received by this server.",
       .kind = Metric::Kind::kCounter,
       .value = static_cast<double>(info.proposals)});
  for (const server::RaftPeer& peer : info.configuration.peers) {
    if (!peer.lag.has_value()) continue;
    Metric metric = Gauge(
        "jaco_raft_peer_lag",
        "Number of log entries by which a peer lags, as seen by the leader.",
        *peer.lag);
    metric.labels = {{"id", absl::StrCat(peer.id)}, {"node", peer.node}};
    metrics->push_back(std::move(metric));
  }
}

}  // namespace jaco::net
