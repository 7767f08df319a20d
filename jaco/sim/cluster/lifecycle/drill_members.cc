#include "jaco/sim/cluster/lifecycle/drill_members.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/app/server.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_etcd_api.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {
namespace {

constexpr char kClusterMembers[] = "cluster_members";

// Returns the largest odd number that does not exceed the full members.
size_t DrillVoters(const DrillCluster& cluster) {
  const size_t full =
      cluster.servers.size() - (cluster.learner == kWorld ? 0 : 1);
  return full % 2 == 1 ? full : full - 1;
}

bool IsQuietMember(SiteServer& node, const raft::Raft& leader) {
  if (!node.IsMember() || node.server().open_requests() > 0) return false;
  const raft::Raft& raft = *node.server().raft();
  const auto& rows = node.server().state().nodes();
  const auto row = rows.find(node.id());
  return raft.leader() == leader.id() && raft.term() == leader.term() &&
         raft.applied() == leader.last().index && row != rows.end() &&
         row->second.address() == node.peer_address() &&
         row->second.status() == fsm::NODE_STATUS_READY &&
         row->second.feature_level() == node.setup().feature_level &&
         (node.setup().formation != Formation::kEtcd ||
          !row->second.client_urls().empty()) &&
         std::ranges::count(leader.configuration().addresses,
                            std::pair(raft.id(), node.peer_address())) == 1;
}

bool IsQuietCluster(DrillContext& drill, const DrillCluster& cluster) {
  const NodeNumber leader = LeaderOf(drill, cluster);
  if (leader == kWorld) return false;
  const server::Server& server = drill.site.at(leader).server();
  const raft::Raft& raft = *server.raft();
  const raft::Configuration& members = raft.configuration();
  return !members.IsJoint() && members.voters.size() == DrillVoters(cluster) &&
         members.Members().size() == cluster.servers.size() &&
         server.state().nodes().size() == cluster.servers.size() &&
         std::ranges::all_of(*raft.progress(),
                             [&](const raft::Progress& peer) {
                               return peer.match == raft.last().index;
                             }) &&
         std::ranges::all_of(cluster.servers, [&](NodeNumber node) {
           return IsQuietMember(drill.site.at(node), raft);
         });
}

void VerifyRaftPeers(DrillContext& drill, const DrillCluster& cluster) {
  const std::string body =
      drill.client
          .HttpUntilDone(cluster.servers,
                         {.target = "/v1/operator/raft/configuration"})
          .body;
  const auto peers =
      net::DecodeRaftConfiguration(body).value_or(server::RaftPeers()).peers;
  bool matches =
      peers.size() == cluster.servers.size() &&
      static_cast<size_t>(std::ranges::count(
          peers, true, &server::RaftPeer::voter)) == DrillVoters(cluster);
  for (const NodeNumber number : cluster.servers) {
    SiteServer& node = drill.site.at(number);
    const auto peer =
        std::ranges::find(peers, node.id(), &server::RaftPeer::id);
    matches = matches && peer != peers.end() &&
              peer->address == node.peer_address() &&
              peer->node == node.name() + ".global" &&
              (!peer->voter || number != cluster.learner);
  }
  drill.Expect(matches, kClusterMembers, "wrong Raft configuration: ", body);
}

void VerifyEtcdMembers(DrillContext& drill, const DrillCluster& cluster) {
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(drill.prng.Chance(1, 2));
  etcdserverpb::MemberListResponse list;
  drill.client.EtcdUntilDone(cluster.servers, "Cluster/MemberList", request,
                             &list);
  bool matches =
      static_cast<size_t>(list.members_size()) == cluster.servers.size();
  for (const NodeNumber number : cluster.servers) {
    SiteServer& node = drill.site.at(number);
    matches =
        matches &&
        std::ranges::any_of(
            list.members(), [&](const etcdserverpb::Member& member) {
              const bool has_urls = member.peerurls_size() == 1 &&
                                    member.peerurls(0) == node.peer_url() &&
                                    member.clienturls_size() == 1 &&
                                    member.clienturls(0) == node.client_url();
              return member.id() == node.id() && member.name() == node.name() &&
                     member.islearner() == (number == cluster.learner) &&
                     (has_urls || cluster.setup.formation != Formation::kEtcd);
            });
  }
  if (!matches)
    drill.site.Report(kClusterMembers,
                      "wrong member list: " + list.ShortDebugString());
}

// Checks a route whose response has the address of each member and no other.
void VerifyListedHosts(DrillContext& drill, const DrillCluster& cluster) {
  constexpr const char* kRoutes[] = {
      "/v1/cluster/status", "/v1/nodes", "/v1/agent/members",
      "/v1/operator/autopilot/health", "/v1/operator/raft/configuration?stale"};
  const char* const route = kRoutes[drill.prng.Below(std::size(kRoutes))];
  const std::string body =
      drill.client.HttpUntilDone(cluster.servers, {.target = route}).body;
  for (NodeNumber number = 1; number <= kNodesMax; ++number) {
    drill.Expect(absl::StrContains(body, drill.site.at(number).host()) ==
                     (std::ranges::count(cluster.servers, number) == 1),
                 kClusterMembers, route, " is wrong about server ", number,
                 ": ", body);
  }
}

// Waits until a random route reports that the cluster works.
void AwaitHealthyReport(DrillContext& drill, const DrillCluster& cluster) {
  const std::pair<const char*, std::string> reports[] = {
      {"/v1/operator/autopilot/health",
       absl::StrCat("\"FailureTolerance\":", DrillVoters(cluster) / 2)},
      {"/v1/cluster/check", R"("cluster_test_result":true)"},
      {"/v1/bootstrap", R"("state":"completed")"},
      {"/v1/cluster", R"("name":)"},
      {"/v1/health", "member"},
      {"/v1/version", "version"},
      {"/v1/status/leader", ":7001"},
      {"/v1/status/peers", ":7001"},
      {"/v1/agent/health", R"("ok":true)"},
      {"/v1/agent/self",
       absl::StrCat(R"("num_peers":")", cluster.servers.size() - 1)}};
  const auto& report = reports[drill.prng.Below(std::size(reports))];
  drill.site.Repeat(
      absl::StrCat(report.first, " reports ", report.second), [&] {
        return absl::StrContains(
            drill.client
                .HttpUntilDone(cluster.servers, {.target = report.first})
                .body,
            report.second);
      });
}

}  // namespace

NodeNumber LeaderOf(DrillContext& drill, const DrillCluster& cluster) {
  for (const NodeNumber number : cluster.servers) {
    const SiteServer& node = drill.site.at(number);
    if (node.IsMember() && node.server().raft()->role() == raft::Role::kLeader)
      return number;
  }
  return kWorld;
}

bool AwaitQuiet(DrillContext& drill, const DrillCluster& cluster) {
  drill.faults.Heal();
  return drill.site.Repeat(
      "exactly the intended servers are members and follow one leader",
      [&] { return IsQuietCluster(drill, cluster); });
}

// A certificate is valid for a year, and is renewed after two thirds of it.
bool HasFreshCertificates(DrillContext& drill, const DrillCluster& cluster) {
  return std::ranges::all_of(cluster.servers, [&](NodeNumber number) {
    const SiteServer& node = drill.site.at(number);
    return node.IsMember() &&
           node.server().Get<server::Certificates>().CertificateExpiry() >
               drill.site.WallNow() + absl::Hours(24 * 120);
  });
}

void VerifyMembers(DrillContext& drill, const DrillCluster& cluster) {
  VerifyRaftPeers(drill, cluster);
  VerifyEtcdMembers(drill, cluster);
  VerifyEtcdStatus(drill, cluster);
  VerifyListedHosts(drill, cluster);
  AwaitHealthyReport(drill, cluster);
}

}  // namespace jaco::sim
