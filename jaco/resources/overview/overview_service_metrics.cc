// The numbers of a server that belong to no other resource.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "jaco/etcd/proto/admin.pb.h"
#include "jaco/resources/alarm/alarm_state.h"
#include "jaco/resources/overview/overview_service.h"
#include "jaco/resources/token/token_state.h"

namespace jaco::server {
namespace {

// Only the leader has these.
void CollectAutopilot(const std::vector<MemberHealth>& members,
                      Metrics* metrics) {
  if (members.empty()) return;
  int voters = 0;
  int healthy_voters = 0;
  for (const MemberHealth& member : members) {
    AddGauge("jaco_member_up", "1 if the member answers the leader.",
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
           "Voters that may yet fail.",
           std::max(0, healthy_voters - (voters / 2 + 1)), metrics);
}

void CollectKeys(const RaftKeys& keys, const fsm::ClusterState& state,
                 Metrics* metrics) {
  const RaftKeys::Counts counts = keys.counts();
  AddGauge("etcd_debugging_mvcc_current_revision",
           "The revision of the key store.", counts.revision, metrics);
  AddGauge("etcd_debugging_mvcc_compact_revision",
           "The revision below which there is no history.", counts.compacted,
           metrics);
  AddGauge("etcd_debugging_mvcc_watch_stream_total",
           "Streams of watches at this server.", counts.watch_streams, metrics);
  AddGauge("etcd_debugging_mvcc_watcher_total", "Watches at this server.",
           counts.watchers, metrics);
  AddGauge("jaco_keys_backlog", "Commands that the key store has yet to apply.",
           counts.backlog, metrics);
  if (counts.leases)
    AddGauge("jaco_keys_leases", "Leases; only the leader has it.",
             *counts.leases, metrics);
  for (const auto type : {etcdserverpb::NOSPACE, etcdserverpb::CORRUPT}) {
    const bool raised = std::ranges::any_of(
        state.Get<fsm::AlarmState>().alarms(), [type](const auto& alarm) {
          return alarm.second.type() == static_cast<uint32_t>(type);
        });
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
  AddGauge("jaco_raft_members", "Members of the cluster.", ids.size(), metrics);
  AddGauge(
      "jaco_raft_voters", "Members that vote.",
      std::ranges::count_if(
          ids, [&members](raft::NodeId id) { return members.IsVoter(id); }),
      metrics);
  AddCounter("jaco_raft_leader_changes_total",
             "Leaders that this server has heard of.", node.elections_seen(),
             metrics);
  AddGauge("jaco_raft_open_requests", "Writes and reads that wait for Raft.",
           node.open_requests(), metrics);
  AddGauge("jaco_raft_repairing", "1 while this server repairs its log.",
           !node.Repair().empty(), metrics);
  CollectAutopilot(parts_.autopilot->Judge(), metrics);
  CollectKeys(*parts_.keys, node.state(), metrics);
  AddGauge("jaco_tokens", "Tokens that are not revoked.",
           node.state().Get<fsm::TokenState>().by_accessor().size(), metrics);
  AddExpiry("jaco_certificate_expiry_seconds",
            "The end of this server's certificate, as Unix time.",
            parts_.certificates->CertificateExpiry(), metrics);
  AddExpiry("jaco_authority_expiry_seconds",
            "The end of the certificate authority, as Unix time.",
            parts_.certificates->AuthorityExpiry(), metrics);
}

}  // namespace jaco::server
