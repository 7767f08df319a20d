// Server metrics that belong to no other resource.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "jaco/auth/token/token_state.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/ops/overview/overview_service.h"

namespace jaco::server {
namespace {

// Only the leader reports these metrics.
void CollectAutopilot(const std::vector<MemberHealth>& members,
                      Metrics* metrics) {
  if (members.empty()) return;
  int voters = 0;
  int healthy_voters = 0;
  for (const MemberHealth& member : members) {
    AddGauge("jaco_member_up", "1 if the member responds to the leader.",
             member.health <= PolicyMember::Health::kLagging, metrics,
             {{"node", member.name}});
    voters += member.voter ? 1 : 0;
    healthy_voters += member.voter && member.healthy ? 1 : 0;
  }
  for (const MemberHealth& member : members) {
    AddGauge("jaco_member_healthy", "1 if the member keeps up with the leader.",
             member.healthy, metrics, {{"node", member.name}});
  }
  AddGauge("nomad_nomad_autopilot_healthy", "1 if all members are healthy.",
           std::ranges::all_of(members, &MemberHealth::healthy), metrics);
  AddGauge("nomad_nomad_autopilot_failure_tolerance",
           "Number of voters that can fail without losing quorum.",
           std::max(0, healthy_voters - (voters / 2 + 1)), metrics);
}

void CollectKeys(const ReplicatedKv& keys, const fsm::ClusterState& state,
                 Metrics* metrics) {
  const ReplicatedKv::Counts counts = keys.counts();
  AddGauge("etcd_debugging_mvcc_current_revision",
           "Current revision of the key store.", counts.revision, metrics);
  AddGauge("etcd_debugging_mvcc_compact_revision",
           "Revision up to which the history has been compacted.",
           counts.compacted, metrics);
  AddGauge("etcd_debugging_mvcc_watch_stream_total",
           "Number of watch streams on this server.", counts.watch_streams,
           metrics);
  AddGauge("etcd_debugging_mvcc_watcher_total",
           "Number of watches on this server.", counts.watchers, metrics);
  AddGauge("etcd_server_proposals_pending",
           "Key store writes through this server that await their result.",
           counts.proposals_pending, metrics);
  AddCounter("etcd_server_proposals_failed_total",
             "Key store writes through this server that got no result.",
             counts.proposals_failed, metrics);
  AddGauge("jaco_keys_backlog",
           "Number of log entries that the key store has not applied yet.",
           counts.backlog, metrics);
  if (counts.leases)
    AddGauge("jaco_keys_leases",
             "Number of leases; reported by the leader only.", *counts.leases,
             metrics);
  for (const auto type : {etcdserverpb::NOSPACE, etcdserverpb::CORRUPT}) {
    const bool raised = state.Get<fsm::AlarmState>().IsRaised(type);
    AddGauge("jaco_keys_alarm", "1 while the alarm is raised.", raised, metrics,
             {{"alarm", etcdserverpb::AlarmType_Name(type)}});
  }
}

void AddExpiry(const char* name, const char* help, absl::Time end,
               Metrics* metrics) {
  if (end != absl::InfiniteFuture())
    AddGauge(name, help, absl::ToUnixSeconds(end), metrics);
}

}  // namespace

void OverviewService::Collect(Metrics* metrics) {
  const Node& node = *parts_.node;
  if (node.raft() == nullptr) return;
  const raft::Configuration& members = node.raft()->configuration();
  const auto ids = members.Members();
  AddGauge("jaco_raft_members", "Number of cluster members.", ids.size(),
           metrics);
  AddGauge(
      "jaco_raft_voters", "Number of voting members.",
      std::ranges::count_if(
          ids, [&members](raft::NodeId id) { return members.IsVoter(id); }),
      metrics);
  for (const char* name : {"jaco_raft_leader_changes_total",
                           "etcd_server_leader_changes_seen_total"}) {
    AddCounter(name, "Number of leader changes seen by this server.",
               node.elections_seen(), metrics);
  }
  AddGauge("jaco_raft_open_requests",
           "Number of writes and reads that are waiting for Raft.",
           node.open_requests(), metrics);
  AddGauge("jaco_raft_repairing", "1 while this server repairs its log.",
           !node.Repair().empty(), metrics);
  CollectAutopilot(parts_.autopilot->Judge(), metrics);
  CollectKeys(*parts_.keys, node.state(), metrics);
  CollectHealth(metrics);
  AddGauge("jaco_tokens", "Number of tokens that are not revoked.",
           node.state().Get<fsm::TokenState>().unrevoked(), metrics);
  AddExpiry("jaco_certificate_expiry_seconds",
            "Expiry of this server's certificate, as Unix time.",
            parts_.certificates->CertificateExpiry(), metrics);
  AddExpiry("jaco_authority_expiry_seconds",
            "Expiry of the CA certificate, as Unix time.",
            parts_.certificates->AuthorityExpiry(), metrics);
}

}  // namespace jaco::server
